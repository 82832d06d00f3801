model: {Kafka: {brokers: 3}}
clients: [{count: 1, load: {Open: {rate: 5/s}}, workload: {operations: {Append: 1}, keys: 2}, routing: Local}]
run: {duration: 5s}
checks: [Invariants]
