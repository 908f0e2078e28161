# The HTTP front end: docker run -p 8080:8080 ...
serfnode: { role: api }
children:
  api:
    image: serfnode-example-jobs
    command: [python3, /jobs/api.py]
    needs: [queue]
    ports: ["8080"]
    environment: { QUEUE_PASSWORD: not-a-secret }
