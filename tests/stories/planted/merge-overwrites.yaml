# Cause: A merge replaces a node's totals with the sender's older copy, which erases acknowledged additions.
# Fix: Merge each total by maximum.
seed: 2
model:
  Program: {bin: programs/nodes/python/mistakes.py, args: [merge-overwrites], workload: PnCounter}
cluster: {nodes: 3}
network:
  link: {latency: 5ms, latency_by_kind: {request: 0s, reply: 0s}}
clients:
  - count: 3
    load: {Closed: {think: {Exponential: {mean: 200ms}}}}
    workload: {operations: {Increment: 1, Read: 1}, keys: 0}
    routing: Local
    retry: {timeout: 5s, attempts: 1}
    stop: 4s
  - {count: 3, load: {Replay: [0s]}, workload: {operations: {Read: 1}, keys: 0}, routing: Local, start: 7s}
run: {duration: 4s, recovery: 3.1s, drain: 5.1s}
checks: [{FinalSum: {after: 2s}}, Answered]
