"""Runs while the previous release still serves, so it only adds to the schema."""

from database import connect

# A migration may take longer than a request.
query = connect(timeout=None).run

query("""
    CREATE TABLE IF NOT EXISTS orders (
        id bigserial PRIMARY KEY,
        item text NOT NULL,
        shipped boolean NOT NULL DEFAULT false
    )
""")
print("the schema is up to date")
