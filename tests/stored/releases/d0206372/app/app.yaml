model:
  Servers:
    groups: [{name: web, count: 1, command: sh -c 'echo up; echo 1 > state; sleep 1000', ready: {Log: up}}]
    load: "true"
    check: "true"
run: {duration: 6s, recovery: 35s}
checks: [Commands]
