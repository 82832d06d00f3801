# One short step that fails half the time, so that a policy's share of the run is large.
model:
  Service:
    users:
      calls: [to: api]
    services:
      api: {instances: 8, workers: 1, steps: [Work: {Exponential: {mean: 2ms}}, Fail: 50%]}
load: {api: 1000/s}
run: {duration: 20s}
