consistency: Eventual
reads: 10/s
writes: 50/s
nodes: 2
zones: 3
survives: [Node, Zone]
downtime: 30s
data_loss: 0s
