model:
  Quorum:
    n: 3
    r: Quorum
    w: Quorum
    anti_entropy: {interval: 62.5ms, depth: 3}
    members: 3
    admin: [{at: 2s, do: {Join: 3}}, {at: 2s, do: {Join: 4}}]
    timeout: 250ms
cluster: {nodes: 5}
network: {link: {latency: 4.6ms}}
clients:
  - count: 1
    load: {Script: [{at: 1s, operation: Write, key: 0, value: 1}, {at: 3s, operation: Write, key: 3, value: 145}]}
    workload: {operations: {Write: 1}, keys: 4}
    routing: {Node: 1}
    retry: {timeout: 500ms, attempts: 1}
faults: [{when: {At: 2069100us}, target: {Nodes: [n0, n2, n4]}, fault: {Crash: KeepAll}}]
run: {duration: 5s, quiet_period: 3s}
checks: [ReplicasConverge: 2s]
