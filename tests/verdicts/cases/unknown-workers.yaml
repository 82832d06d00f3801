# At 100 requests per second, the service needs 7.5 workers.
model:
  Service:
    users: {calls: [{to: stock, policies: [Timeout: 1s]}]}
    services:
      stock: {workers: 1000, ranges: {workers: [4, 1000]}, steps: [Work: 75ms]}
load: {stock: 100/s}
run: {duration: 4s, drain: 2s}
checks: [Available: 99%]
