model:
  Servers:
    groups:
      - {name: db, recipe: postgres}
      - {name: redis, recipe: redis}
      - {name: web, after: [db, redis], migrate: python shop.py, ready: {Port: 8000},
         command: flask --app shop:web run --host 0.0.0.0 --port 8000}
      - {name: worker, after: [web], command: celery --app shop:jobs worker --pool solo}
    env: {DATABASE_URL: "postgresql://postgres@db", BROKER_URL: "redis://redis"}
    load: load.py
    check: test_charges.py
run: {duration: 12s, recovery: 40s}
checks: [Commands]
