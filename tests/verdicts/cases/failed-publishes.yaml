model:
  Service:
    services:
      api: {workers: 64, steps: [{Publish: {to: orders, policies: [{Timeout: 1s}]}}]}
      mail: {instances: 2, workers: 4, steps: [{Work: 5ms}]}
    topics:
      orders:
        broker: {Kafka: {num_partitions: 2, default_replication_factor: 3, delivery_timeout_ms: 2000, request_timeout_ms: 1000}}
        subscriptions: [{deliver: {to: mail}}]
    window: 1s
load: {api: {rate: 20/s, start: 5s}}
faults: [{when: {At: 10s}, target: {Group: orders}, fault: {Crash: KeepAll}, duration: 10s}]
run: {duration: 123s}
