model:
  Service:
    services:
      api: {workers: 16, steps: [Publish: {to: orders}]}
      billing: {instances: 2, workers: 2, poison: 100, steps: [Work: 20ms]}
    topics:
      orders:
        broker: {Kafka: {num_partitions: 2, default_replication_factor: 3}}
        subscriptions: [deliver: {to: billing}]
    window: 1s
load: {api: {rate: 20/s, keys: 1000, start: 5s}}
run: {duration: 120s, drain: 10s}
checks: [Metric: [done_ms_orders/billing_p99, 0, 1000]]
