# An ordinary Compose file: a page that counts visits in a database.
services:
  web:
    image: serfnode-example-app
    scale: 2
    ports: ["8090:8000"]
    depends_on: [db]
    environment:
      LISTEN: 0.0.0.0
      DB_HOST: db
      DB_NAME: app
      DB_USER: app
      DB_PASSWORD: not-a-secret
      VERSION: ${VERSION:-1}
  db:
    image: serfnode-example-mariadb
    volumes: ["data:/var/lib/mysql"]
    environment:
      MARIADB_DATABASE: app
      MARIADB_USER: app
      MARIADB_PASSWORD: not-a-secret
    healthcheck:
      test: mariadb --user=app --password=not-a-secret --execute 'SELECT 1'
volumes:
  data:
