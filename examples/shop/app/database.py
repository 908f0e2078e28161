import os

from pg8000.native import Connection


def query(sql, **values):
    """Runs one statement on a connection of its own, so none outlives a failover."""
    user, host, password = (os.environ[name] for name in ("PGUSER", "PGHOST", "PGPASSWORD"))
    with Connection(user, host=host, password=password, timeout=5) as connection:
        return connection.run(sql, **values)
