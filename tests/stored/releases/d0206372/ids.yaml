description: Maelstrom's unique-ids workload
model:
  Program:
    bin: ./ids.sh
    workload: UniqueIds
cluster:
  nodes: 2
network:
  link:
    latency: 0s
    latency_by_kind:
      request: 0s
      reply: 0s
clients:
  - count: 2
    load:
      Closed:
        think:
          Exponential:
            mean: 400ms
    workload:
      operations:
        - - Invoke: 0
          - 1.0
      keys: 0
    routing: Local
    retry:
      timeout: 5s
      attempts: 1
run:
  duration: 1s
  drain: 9.001s
checks: [UniqueIds, Answered]
