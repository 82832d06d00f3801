# Cause: A poll steps over an offset that the paused node has reserved but not yet written.
# Fix: End the poll at the first missing record.
seed: 22
model:
  Program: {bin: programs/nodes/python/mistakes.py, args: [polls-past-gap], workload: Kafka, key_count: 1, max_writes_per_key: 100}
cluster: {nodes: 3}
network:
  link: {latency: 10ms, latency_by_kind: {request: 0s, reply: 0s}}
clients:
  - count: 3
    load: {Closed: {think: {Exponential: {mean: 50ms}}}}
    workload: {operations: [[{Invoke: 0}, 8], [{Invoke: 1}, 6], [{Invoke: 2}, 1]], keys: 0}
    routing: Local
    retry: {timeout: 5s, attempts: 1}
    stop: 4s
faults:
  - {when: {At: 2s}, target: {Nodes: [n1]}, fault: Pause, duration: 800ms}
run: {duration: 4s, drain: 5.1s}
checks: [KafkaLogs, Answered]
