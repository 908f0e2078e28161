# Prints the accounts, the databases and the grants as a script for the client.
# shellcheck disable=SC2154 # mariadb-login.sh sets the variables.
mariadb_login
dumper=$(command -v mariadb-dump || echo mysqldump)

# The dump program has no option that limits its wait for a lock, and the server's limit is a day.
end_lock_waits() {
  while sleep 5 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
    id=$(query -e "SELECT id FROM information_schema.processlist WHERE user = '$login' AND host = 'localhost' AND time >= 60
      AND state LIKE 'Waiting for%lock' AND info LIKE 'SELECT /*!40001 SQL_NO_CACHE */%' LIMIT 1" 2>/dev/null) || continue
    [ -z "$id" ] || { echo 'another connection has locked a table for over a minute' >&2 && query -e "KILL QUERY $id"; }
  done
}

# A table may take its default from a sequence in another database.
names=$(query -e "SELECT schema_name $databases
  ORDER BY schema_name NOT IN (SELECT table_schema FROM information_schema.tables WHERE table_type = 'SEQUENCE'), 1")
users=$(run_generated "SELECT CONCAT('SHOW CREATE USER ', $account, ';') $accounts AND NOT ($is_role) ORDER BY user, host")
grants=$(run_generated "SELECT CONCAT('SHOW GRANTS FOR ', $account, ';') $accounts OR user = 'PUBLIC' ORDER BY user, host")

echo '-- Serfnode: all accounts and databases'
echo 'SET NAMES utf8mb4;'
case $version in
  *MariaDB*) query -e "SELECT CONCAT('INSTALL PLUGIN IF NOT EXISTS ', name, ' SONAME ', QUOTE(dl), ';') FROM mysql.plugin" ;;
  *) set -- --set-gtid-purged=OFF ;;
esac
query -e "SELECT CONCAT('CREATE ROLE IF NOT EXISTS ', $account, ';') $accounts AND $is_role"
printf '%s\n' "$users" | without_default_roles | sed -n 's/^CREATE USER \(.*\)/CREATE USER IF NOT EXISTS \1;/p'

if [ -z "$names" ]; then
  printf '%s\n' '-- MariaDB dump of no database' '-- Dump completed'
else
  if "$dumper" --help | grep -q -e --dump-history; then set -- --dump-history; fi
  end_lock_waits >/dev/null &
  trap 'kill $! 2>/dev/null || true' EXIT
  set -f
  IFS='
'
  # Galera replicates no table lock, and refuses a transaction of over 2 GB.
  # shellcheck disable=SC2086 # One name in each line.
  connect "$dumper" "$@" --single-transaction --routines --events --hex-blob --comments --skip-add-locks --skip-no-autocommit \
    --add-drop-database --databases -- $names
fi

# Last, because a grant on a table needs that table.
printf '%s\n' "$grants" | sed 's/.$/&;/'
printf '%s\n' "$users" | sed -nE 's/^CREATE (USER .*) IDENTIFIED WITH .*( DEFAULT ROLE .*`) REQUIRE .*/ALTER \1\2;/p'
echo '-- Serfnode: complete'
