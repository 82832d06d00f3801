model:
  Service:
    services:
      api: {workers: 8, steps: [{Work: 1ms}]}
network:
load: {api: 50/s}
run: {duration: 5s}
