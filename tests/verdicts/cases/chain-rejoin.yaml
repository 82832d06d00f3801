model: Chain
cluster: {nodes: 4}
network: {link: {latency: 500us}}
clients:
  - count: 1
    load: {Script: [{at: 1s, operation: Write, key: 0, value: 61}]}
    workload: {operations: {Write: 1}, keys: 1}
    routing: {Node: 0}
    retry: {timeout: 10s, attempts: 1}
  - count: 1
    load: {Script: [{at: 6s, operation: Read, key: 0}, {at: 7s, operation: Read, key: 0}]}
    workload: {operations: {Read: 1}, keys: 1}
    routing: {Node: 2}
    retry: {timeout: 10s, attempts: 1}
faults:
  - {when: {At: 670ms}, target: {Nodes: [master0, n1]}, fault: {Crash: KeepAll}, duration: 10ms}
  - {when: {At: 700ms}, target: {Nodes: [master0]}, fault: {Partition: {shape: Isolate}}, duration: 2s}
  - {when: {At: 5s}, target: {Nodes: [n0]}, fault: {Crash: KeepAll}, duration: 100ms}
  - {when: {At: 6s}, target: {Nodes: [master0]}, fault: {Crash: KeepAll}, duration: 100ms}
run: {duration: 8s}
checks: [Linearizable]
