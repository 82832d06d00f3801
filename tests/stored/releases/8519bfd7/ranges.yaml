model:
  Service:
    services:
      shop: {workers: 100, steps: [Call: {to: stock}]}
      stock: {workers: 1000, ranges: {workers: [4, 1000]}, steps: [Work: 75ms]}
load: {shop: 20/s}
run: {duration: 10s}
checks: [Available: 99%]
