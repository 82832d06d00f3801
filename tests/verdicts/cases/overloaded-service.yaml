model:
  Service:
    services:
      api: {workers: 2, steps: [{Work: 100ms}]}
load: {api: 60/s}
run: {duration: 20s}
