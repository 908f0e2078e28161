# Prints all roles and databases as a script for psql. pg_dumpall alone would leave out the settings and
# grants of postgres and template1, and every database that allows no connections.
postgres_login
maintenance=$PGDATABASE

dump_database() {
  # pg_dump never spells the line like this, so the restore knows that a database begins.
  printf '%s\n' '\connect dbname=postgres'
  # A new server lacks the folders of tablespaces.
  pg_dump -w --create --quote-all-identifiers --no-tablespaces --lock-wait-timeout=60s
}

allow_connections() {
  echo "SELECT format('ALTER DATABASE %I ALLOW_CONNECTIONS $1;', :'name') $2" |
    psql_strict -d "$maintenance" -v name="$PGDATABASE"
}

dump_closed_database() (
  trap 'allow_connections false "\gexec"' EXIT
  trap 'exit 1' HUP INT PIPE TERM
  allow_connections true '\gexec'
  dump_database
  printf '%s\n' '\connect dbname=postgres'
  allow_connections false ''
)

echo '-- Serfnode: all roles and databases'
pg_dumpall -w --roles-only --quote-all-identifiers
each_database datallowconn dump_database
each_database 'NOT datallowconn' dump_closed_database
echo "SET serfnode.dump = 'complete';"
