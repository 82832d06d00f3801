# Other servers' votes can arrive before a candidate's own is on disk. It then crashes.
model:
  Raft: {pre_vote: false, leader_stickiness: false, no_op: false, parallel_vote: true}
cluster: {nodes: 5, disk: {sync: {Uniform: {min: 1ms, max: 40ms}}}}
clients:
  - {count: 4, load: {Open: {rate: 100/s}}, workload: {operations: {Write: 1}, keys: 1}, retry: {timeout: 20ms, attempts: 1}}
faults:
  - {when: {On: {event: {Becomes: leader}, after: 8ms, times: 100}}, target: All, fault: {Crash: LoseUnsynced}, duration: 10ms}
run: {duration: 3s}
checks: [Invariants]
