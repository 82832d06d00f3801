model:
  Service:
    services:
      api: {workers: 1, steps: [Work: 1s]}
      web: {workers: 8, steps: [Work: 5ms]}
      report: {workers: 100, steps: [Work: 20s]}
load: {api: 2/s, web: 100/s, report: 1/s}
run: {duration: 60s}
