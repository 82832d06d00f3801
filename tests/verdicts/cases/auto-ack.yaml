model:
  Service:
    services:
      worker: {workers: 1, steps: [Work: 200ms]}
    topics:
      tasks:
        broker: {RabbitMq: {auto_ack: true}}
        subscriptions: [deliver: {to: worker}]
    window: 1s
load: {tasks: 20/s}
run: {duration: 60s}
