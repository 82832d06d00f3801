model:
  Service:
    services:
      api: {workers: 4, steps: [Work: 40ms]}
load: {api: 50/s}
faults:
  - {when: {At: 10s}, target: {Group: api}, fault: Pause, duration: 5s}
run: {duration: 60s, recovery: 30s, quiet_period: 60s}
