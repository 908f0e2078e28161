# The node `mysql`: one database. Other nodes reach it at the host name `mysql`.
serfnode:
  role: mysql

# A list is started from top to bottom; this is how serfnode.yml was written in 2015.
children:
  - mariadb:
      image: serfnode-example-mariadb
      expose: ["3306"]
      volumes:
        # A named volume, so that the data outlives the node.
        - serfnode-example-mysql-data:/var/lib/mysql
      environment:
        MARIADB_DATABASE: app
        MARIADB_USER: app
        # An example password. Put yours in an env_file that is not in git.
        MARIADB_PASSWORD: not-a-secret
      stop_grace_period: 7s
