model:
  Service:
    services:
      api:
        workers: 8
        steps:
          - Flag: {shares: [[0s, 5%]], on: [{Fail: 100%}], off: [{Work: 1ms}]}
load: {api: 10/s}
run: {duration: 10s}
