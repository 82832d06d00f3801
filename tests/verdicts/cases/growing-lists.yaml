model: {Transactions: {protocol: {Events: {publish: Outbox, reply: AtOnce}}}}
clients:
  - {count: 4, load: {Open: {rate: 5/s}}, workload: {operations: {Append: 1}, keys: 100}, routing: {Node: 0}, retry: {timeout: 5s, attempts: 1}}
  - {count: 1, load: {Open: {rate: 5/s}}, workload: {operations: {Read: 1}, keys: 3}, retry: {timeout: 5s, attempts: 1}}
run: {duration: 600s}
