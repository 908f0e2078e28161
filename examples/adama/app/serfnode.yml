# The HTTP front end: it accepts jobs and shows their results.
serfnode:
  role: app
children:
  app:
    image: serfnode-example-adama
    command: python3 -u app.py
    user: nobody
    init: true
    needs: [rabbitmq, redis]
    ports: ["8080:8080"]
    environment: { RABBITMQ_PASSWORD: not-a-secret, REDIS_PASSWORD: not-a-secret }
