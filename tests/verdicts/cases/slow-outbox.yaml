# 50 rows a second enter the outbox, and the relay takes 10.
model:
  Service:
    services:
      shop:
        workers: 16
        steps: [Work: 5ms, Outbox: {to: db}]
        jobs: {relay: {every: 1s, batch: 10, outbox: {to: db}, steps: [Publish: {to: orders}]}}
      billing: {workers: 8, steps: [Work: 10ms]}
    topics: {orders: {subscriptions: [{deliver: {to: billing}, concurrency: 8}]}}
    stores: {db: {nodes: 1, model: {Solo: {durable: true}}}}
load: {shop: 50/s}
run: {duration: 20s}
checks: [Available: 99%]
