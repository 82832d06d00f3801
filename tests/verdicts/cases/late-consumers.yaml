# The group starts after half of the records.
model:
  PartitionedLog: {partitions: 3, groups: [{name: g, members: 3, work: 5ms}], initial_rebalance_delay: 15s}
clients:
  - {count: 1, load: {Open: {rate: 50/s}}, workload: {operations: {Append: 1}, keys: 100}, routing: Local, retry: {timeout: 10s, attempts: 1}}
run: {duration: 30s}
checks: [Metric: [done_ms_g_p99, 0, 1000]]
