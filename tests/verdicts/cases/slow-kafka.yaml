model:
  Service:
    services:
      api: {workers: 8, steps: [{Publish: {to: orders, policies: [{Timeout: 1s}]}}]}
      mail: {instances: 2, workers: 4, steps: [{Work: 5ms}]}
    topics:
      orders:
        broker: {Kafka: {num_partitions: 2, default_replication_factor: 3, min_insync_replicas: 2, flush_messages: 1}}
        subscriptions: [{deliver: {to: mail}}]
load: {api: 5/s}
run: {duration: 20s, drain: 21s}
checks: [{Consumed: {after: 10s, may_repeat: true}}]
