# The worker that runs the jobs.
serfnode:
  role: minion
children:
  minion:
    image: serfnode-example-adama
    command: python3 -u minion.py
    needs: [rabbitmq, redis]
    # Needed to create namespaces for each job. Neither the node nor the jobs have this capability.
    cap_add: [SYS_ADMIN]
    read_only: true
    init: true
    mem_limit: 256m
    environment:
      RABBITMQ_PASSWORD: not-a-secret
      REDIS_PASSWORD: not-a-secret
      # A name that is not in /etc/hosts goes to DNS. Limit that lookup to a second.
      RES_OPTIONS: timeout:1 attempts:1
