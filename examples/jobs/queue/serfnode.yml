# Redis, which the others reach at the host name `queue`, on other hosts too.
serfnode: { role: queue }
children:
  redis:
    image: serfnode-example-jobs
    ports: ["6379:6379"]
    volumes:
      # A named volume, so that the jobs outlive the node.
      - serfnode-example-jobs:/data
    environment:
      # An example password. Put yours in an env_file that is not in git.
      QUEUE_PASSWORD: not-a-secret
