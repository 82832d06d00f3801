model: {TaskQueue: {workers: 8, work: 100ms, failure_rate: 30%}}
clients:
  - {count: 1, load: {Open: {rate: 40/s}}, workload: {operations: {Enqueue: 1}, keys: 1}, retry: {timeout: 10s, attempts: 1}}
run: {duration: 10s, drain: 5s}
checks: [Metric: [task_ms_p99, 0, 5000]]
