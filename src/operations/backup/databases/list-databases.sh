# Prints DATABASE.SCHEMA (PostgreSQL) or DATABASE (MariaDB, MySQL) for each that has a row which a dump must hold.
# Exits with 3 if there is no such server to log in to. It follows both login scripts.

# One statement for each table, since a transaction has too few locks for thousands.
list_schemas() {
  psql_strict <<'SQL'
SELECT format('SELECT %L FROM ONLY %I.%I LIMIT 1', current_database() || '.' || nspname, nspname, relname)
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind = 'r' AND relpersistence = 'p' AND nspname !~ '^pg_' AND nspname <> 'information_schema'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e') \gexec
SQL
}

if command -v psql >/dev/null && postgres_login; then
  found=$(each_database datallowconn list_schemas)
elif { command -v mariadb || command -v mysql; } >/dev/null && mariadb_login; then
  # shellcheck disable=SC2154 # mariadb_login sets it.
  found=$(run_generated "SELECT CONCAT('SELECT ', QUOTE(table_schema), ' FROM ', $(quoted table_schema), '.', $(quoted table_name), ' LIMIT 1;')
    FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')
    AND engine NOT IN ('MEMORY', 'MRG_MyISAM', 'FEDERATED', 'CONNECT', 'SPIDER', 'S3')
    AND CAST(table_schema AS BINARY) IN (SELECT CAST(schema_name AS BINARY) $databases)")
else
  exit 3
fi
[ -z "$found" ] || printf '%s\n' "$found" | sort -u
