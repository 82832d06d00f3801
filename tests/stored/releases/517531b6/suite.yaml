tests:
  - name: Echo survives partitions
    points: 3
    options: -w echo --node-count 2 --time-limit 2 --rate 10 --nemesis partition --seeds 2
  - name: Echo is frugal
    points: 2
    options: -w echo --node-count 1 --time-limit 2
    checks:
      - Metric: [server_messages_per_operation, 0, 20]
