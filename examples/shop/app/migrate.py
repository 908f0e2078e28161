"""Runs while the previous release still serves, so it only adds to the schema."""

from database import query

query("""
    CREATE TABLE IF NOT EXISTS orders (
        id bigserial PRIMARY KEY,
        item text NOT NULL,
        shipped boolean NOT NULL DEFAULT false
    )
""")
print("the schema is up to date")
