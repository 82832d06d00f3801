model:
  Service:
    services:
      api: {workers: 64, steps: [{Publish: {to: orders}}]}
      mail: {workers: 4, steps: [{Work: 5ms}]}
    topics:
      orders: {subscriptions: [{deliver: {to: mail}}]}
    window: 1s
load: {api: {rate: 20/s}}
faults: [{when: {At: 5s}, target: {Group: mail}, fault: Pause}]
run: {duration: 60s}
checks: [Metric: [done_ms_orders/mail_p99, 0, 1000]]
