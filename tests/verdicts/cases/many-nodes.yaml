model:
  Service:
    services:
      web: {workers: 1, steps: [{Work: 1ms}]}
      device: {instances: 100001, workers: 1, steps: []}
load: {web: 1/s}
faults: [{when: {At: 1s}, target: {Nodes: [web0]}, fault: Pause}]
run: {duration: 2s}
