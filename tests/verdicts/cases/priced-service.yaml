model:
  Service:
    services:
      api: {instances: 3, workers: 2, steps: [Work: {Exponential: {mean: 100ms}}]}
    prices: {api: {instance_hour: 1}}
load: {api: 100/s}
run: {duration: 60s}
