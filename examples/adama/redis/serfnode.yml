# Redis, which stores the results.
serfnode:
  role: redis
children:
  redis:
    image: serfnode-example-redis
    ports: ["6379:6379"]
    volumes: [serfnode-example-redis-data:/var/lib/redis]
    environment: { REDIS_PASSWORD: not-a-secret }
