# Run any number of workers, on any host.
serfnode: { role: worker }
children:
  worker:
    image: serfnode-example-jobs
    command: [python3, /jobs/worker.py]
    needs: [queue]
    environment: { QUEUE_PASSWORD: not-a-secret }
