# The node `web`: nginx in front of a small app, which keeps a row at the host `mysql`.
# Both children share the node's network, so nginx finds the app at 127.0.0.1.
serfnode:
  role: web

# A map, as in Compose. Children without dependencies start in this order.
children:
  app:
    image: serfnode-example-app
    # Starts once the cluster has a live member of this role.
    needs: [mysql]
    environment:
      DB_HOST: mysql
      DB_NAME: app
      DB_USER: app
      DB_PASSWORD: not-a-secret
  nginx:
    image: serfnode-example-nginx
    # Docker publishes ports on the node: docker run -p 8081:80 ...
    ports: ["80"]
