# A dump gets its name only when it is complete, and old ones go only after a success.
set -e
pg_dump --format=custom --file=partial postgres
mv -v partial "$SERFNODE_SCHEDULED_AT.dump"
ln -sf "$SERFNODE_SCHEDULED_AT.dump" latest
find . -name '*.dump' -mtime +14 -delete
