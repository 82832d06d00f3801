model:
  Service:
    services:
      api: {workers: 8, steps: [{Call: {to: db, policies: [{Timeout: 1s}]}}]}
    stores: {db: {nodes: 3, model: {Patroni: {}}}}
load: {api: {rate: 5/s, start: 2s}}
faults: [{when: {At: 5s}, target: {Role: db/leader}, fault: {Crash: KeepAll}}]
run: {duration: 20s}
checks: [{Available: 99%}]
