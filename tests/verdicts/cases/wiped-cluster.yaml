model: {Raft: {}}
cluster: {nodes: 3}
clients:
  - {count: 3, load: {Open: {rate: 10/s}}, workload: {operations: {Read: 0.5, Write: 0.5}, keys: 3}, retry: {timeout: 250ms, attempts: 3}, start: 1s}
faults: [{when: {At: 3s}, target: All, fault: {Crash: Wipe}}]
run: {duration: 5s}
checks: [Linearizable]
