model:
  Service:
    services:
      api: {workers: 2, steps: [Work: 20ms]}
load: {api: 20/s}
faults: [{when: {At: 1s}, target: {Group: api}, fault: Pause, duration: 200ms}]
run: {duration: 3s, recovery: 2s, quiet_period: 3s}
checks: [Recovers: 2s]
