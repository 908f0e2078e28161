import os
from contextlib import suppress

from pg8000.native import Connection, Error

idle = []


def connect(timeout=10):
    user, host, password = (os.environ[name] for name in ("PGUSER", "PGHOST", "PGPASSWORD"))
    return Connection(user, host=host, password=password, timeout=timeout)


def query(sql, **values):
    """Runs one statement. A connection is used again, unless it fails, as after a failover."""
    try:
        connection = idle.pop()
    except IndexError:
        connection = connect()
    try:
        rows = connection.run(sql, **values)
    except (Error, OSError):
        # The others lead to the same server.
        idle.clear()
        with suppress(Error, OSError):
            connection.close()
        raise
    idle.append(connection)
    return rows
