model:
  Service:
    services:
      api: {workers: 8, steps: [Work: 10ms]}
load: {api: {pattern: {Closed: {think: 10ms}}, count: 8}}
faults: [{when: {At: 5s}, target: {Group: api}, fault: Pause}]
run: {duration: 30s}
checks: [Available: 99%]
