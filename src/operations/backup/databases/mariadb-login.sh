# What the scripts for MariaDB and MySQL begin with.

# Runs the client or the dump program $1 on the container's own socket.
connect() {
  program=$1 && shift
  "$program" --protocol=socket --host=localhost --user="$login" --default-character-set=utf8mb4 --max-allowed-packet=1G "$@"
}
query() { connect "$client" --batch --raw --skip-column-names --binary-mode --connect-timeout=30 "$@"; }

# Logs in as root with the password of the official images, or else as the user of the socket.
# shellcheck disable=SC2034 # The scripts that follow use the variables.
mariadb_login() {
  client=$(command -v mariadb || echo mysql)
  file=${MARIADB_ROOT_PASSWORD_FILE:-${MYSQL_ROOT_PASSWORD_FILE:-}}
  password=${MARIADB_ROOT_PASSWORD:-${MYSQL_ROOT_PASSWORD:-${MYSQL_PWD:-}}}
  [ ! -r "$file" ] || password=$(cat "$file")
  export LC_ALL=C MYSQL_PWD
  # The members of the recipe agree on their writer in the database serfnode.
  databases="FROM information_schema.schemata WHERE CAST(schema_name AS BINARY)
    NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys', 'serfnode', '#mysql50#lost+found')"
  accounts="FROM mysql.user WHERE user NOT IN ('root', 'mysql', 'healthcheck', 'debian-sys-maint', 'PUBLIC',
    'mariadb.sys', 'mysql.sys', 'mysql.session', 'mysql.infoschema')"
  refusal=
  for attempt in "root:$password" root: mysql:; do
    login=${attempt%%:*} MYSQL_PWD=${attempt#*:}
    if version=$(query -e 'SELECT VERSION() FROM mysql.user LIMIT 1' 2>&1); then
      case $version in
        *MariaDB*) is_role="is_role = 'Y'" show_hashes='' ;;
        *) is_role=FALSE show_hashes='/*!80017 SET print_identified_with_as_hex = ON */;' ;;
      esac
      account="IF($is_role, $(quoted user), CONCAT($(quoted user), '@', $(quoted host)))"
      return
    fi
    refusal=${refusal:-$version}
  done
  printf 'cannot log in as root with MARIADB_ROOT_PASSWORD or MYSQL_ROOT_PASSWORD: %s\n' "$refusal" >&2
  return 1
}

# The SQL that quotes the name in the column $1.
quoted() { echo "CONCAT('\`', REPLACE($1, '\`', '\`\`'), '\`')"; }

# MySQL names the default roles of an account in CREATE USER, when those may not exist yet.
without_default_roles() { sed 's/ DEFAULT ROLE .*` REQUIRE / REQUIRE /'; }

# Runs the statements that the query $1 returns.
run_generated() {
  statements=$(query -e "$1") || return
  printf '%s\n' "${show_hashes:-} SET lock_wait_timeout = 60, foreign_key_checks = 0;" "$statements" | query
}
