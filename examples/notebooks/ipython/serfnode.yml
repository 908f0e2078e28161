# A notebook server. Its role comes with `docker run -e ROLE=...`, so that there can be several.
children:
  - ipython:
      image: serfnode-example-jupyter
      ports: ["8888"]
      environment:
        # The login for RabbitMQ, with an example password.
        RABBITMQ_USER: demo
        RABBITMQ_PASSWORD: not-a-secret
        # While `rabbit` is not in /etc/hosts, the name goes to DNS. Limit that lookup to a second.
        RES_OPTIONS: timeout:1 attempts:1
