# The service calls itself while it holds a worker, so a single worker waits for itself.
model:
  Service:
    users: {calls: [{to: web, route: outer}]}
    services:
      web:
        workers: 50
        ranges: {workers: [1, 50]}
        steps: [Work: 1ms]
        routes:
          outer: [Call: {to: web}]
load: {web/outer: 10/s}
run: {duration: 5s}
checks: [{Count: [turned away, 0, 0]}]
