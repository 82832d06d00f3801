model: {Rumor: {exchange: Push, schedule: {Cycles: 1s}, feedback: Blind, stop_rule: {Counter: {k: 2, resets: false}}}}
cluster: {nodes: 200}
network: {link: {latency: 1ms, loss: 60%}}
run: {duration: 60s}
