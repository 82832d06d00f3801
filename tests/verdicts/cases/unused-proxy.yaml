model:
  Service:
    services:
      api: {instances: 3, workers: 4, steps: [Work: 20ms, Call: {to: db}]}
      db: {instances: 2, workers: 4, steps: [Work: 30ms]}
      idle: {workers: 1, steps: [Work: 1ms]}
    proxies: {lb: {Nginx: {upstream: idle}}}
load: {api: 100/s}
faults:
  - {when: {At: 10s}, target: {Nodes: [db0]}, fault: Restart, duration: 10s}
run: {duration: 30s, drain: 2s}
