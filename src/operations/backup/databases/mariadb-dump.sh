# Prints the accounts, the databases and the grants as a script for the client. run-dump.sh follows.
# shellcheck disable=SC2154 # mariadb-login.sh sets the variables.
mariadb_login
dumper=$(command -v mariadb-dump || echo mysqldump)

find_lock_waiter() {
  query -e "SELECT id FROM information_schema.processlist WHERE user = '$login' AND host = 'localhost' AND time >= 60
    AND state LIKE 'Waiting for%lock' AND info LIKE 'SELECT /*!40001 SQL_NO_CACHE */%' LIMIT 1"
}
cancel_query() { query -e "KILL QUERY $1"; }

print_databases() {
  # A table may take its default from a sequence in another database.
  names=$(query -e "SELECT schema_name $databases
    ORDER BY schema_name NOT IN (SELECT table_schema FROM information_schema.tables WHERE table_type = 'SEQUENCE'), 1")
  [ -n "$names" ] || { printf '%s\n' '-- MariaDB dump of no database' '-- Dump completed' && return; }
  set --
  for option in --dump-history --set-gtid-purged=OFF; do
    if "$dumper" --help | grep -q -e "${option%=*}"; then set -- "$@" "$option"; fi
  done
  # Galera replicates no table lock, and refuses a transaction of over 2 GB.
  set -- "$@" --skip-add-locks --skip-no-autocommit --single-transaction --routines --events --hex-blob --comments --databases --
  while IFS= read -r name; do set -- "$@" "$name"; done <<NAMES
$names
NAMES
  connect "$dumper" "$@"
}

print_dump() {
  users=$(run_generated "SELECT CONCAT('SHOW CREATE USER ', $account, ';') $accounts AND NOT ($is_role) ORDER BY user, host")
  grants=$(run_generated "SELECT CONCAT('SHOW GRANTS FOR ', $account, ';') $accounts OR user = 'PUBLIC' ORDER BY user, host")
  printf '%s\n' '-- Serfnode: all accounts and databases' 'SET NAMES utf8mb4;'
  case $version in
    *MariaDB*) query -e "SELECT CONCAT('INSTALL PLUGIN IF NOT EXISTS ', name, ' SONAME ', QUOTE(dl), ';') FROM mysql.plugin" ;;
  esac
  query -e "SELECT CONCAT('CREATE ROLE IF NOT EXISTS ', $account, ';') $accounts AND $is_role"
  printf '%s\n' "$users" | without_default_roles | sed -n 's/^CREATE USER \(.*\)/CREATE USER IF NOT EXISTS \1;/p'
  print_databases
  # Last, because a grant on a table needs that table.
  printf '%s\n' "$grants" | sed 's/.$/&;/'
  printf '%s\n' "$users" | sed -nE 's/^CREATE (USER .*) IDENTIFIED WITH .*( DEFAULT ROLE .*`) REQUIRE .*/ALTER \1\2;/p'
  echo '-- Serfnode: complete'
}
