# RabbitMQ, which other nodes reach at the role that `docker run -e ROLE=...` gives.
children:
  - rabbitmq:
      image: serfnode-example-rabbitmq
      expose: ["5672"]
      environment:
        # Replaces RabbitMQ's user `guest`, which may connect only from loopback.
        RABBITMQ_DEFAULT_USER: demo
        RABBITMQ_DEFAULT_PASS: not-a-secret
