# `api` answers 60 requests a second at once, and `mail` handles 20.
model:
  Service:
    services:
      api: {workers: 100, threads: Released, steps: [Async: [Call: {to: mail}]]}
      mail: {workers: 1, steps: [Work: 50ms]}
load: {api: {rate: 60/s, keys: 100000}}
run: {duration: 20s}
checks: [Available: 99%]
