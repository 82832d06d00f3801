# `rare` never answers and has no timeout. `busy` times out while it is paused.
model:
  Service:
    services:
      busy: {workers: 8, steps: [Work: 5ms]}
      rare: {workers: 100, steps: [Work: 1h]}
load:
  busy: {rate: 100/s, timeout: 100ms}
  rare: {rate: 0.1/s}
faults: [{when: {At: 50s}, target: {Group: busy}, fault: Pause, duration: 1s}]
run: {duration: 60s}
