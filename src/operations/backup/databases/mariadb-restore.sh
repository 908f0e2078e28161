# Loads a dump from standard input, in place of what it covers. A dump from mariadb-dump.sh, or from the
# recipe of 1.18.0, begins with the accounts and covers everything. One from the dump program alone covers its databases.
# shellcheck disable=SC2154 # mariadb-login.sh sets the variables.
mariadb_login
fail() { printf '%s\n' "$*" >&2 && exit 1; }

# Sets head to all that comes before the output of the dump program. Nothing is changed before the dump is recognized.
read_head() {
  head='' last_line='^-- Dump completed|;$'
  while IFS= read -r line || fail 'the dump was cut off'; do
    case $line in
      '/*'*'999999\- enable the sandbox mode'* | '-- MariaDB dump'* | '-- MySQL dump'*) return ;;
      '-- Serfnode: all accounts and databases') last_line='^-- Serfnode: complete$' ;;
      'SET NAMES utf8mb4;' | 'INSTALL PLUGIN '* | 'CREATE ROLE '* | 'CREATE USER '*) head=$(printf '%s\n' "$head" "$line") ;;
      *) fail "this is no dump of 'backup: mariadb'. Restore it with the commands that made it." ;;
    esac
  done
}

# An open transaction would keep its database from being dropped. A connection may end by itself meanwhile.
end_connections() {
  query -e "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist WHERE id <> CONNECTION_ID()
    AND user NOT IN ('system user', 'event_scheduler', 'mysql') AND command NOT LIKE 'Binlog%'" | query --force >/dev/null 2>&1 || true
}

# Prints the statements that remove all accounts with their grants. One that the dump has is created again, with today's password.
reset_accounts() {
  users=$(query -e "SELECT $account $accounts AND NOT ($is_role)")
  [ -z "$users" ] || printf '%s\n' "$users" | while IFS= read -r user; do
    today=$(query -e "$show_hashes SHOW CREATE USER $user")
    printf 'DROP USER %s;\n' "$user"
    case $head in *"CREATE USER IF NOT EXISTS $user"[\ \;]*) printf '%s;\n' "$today" | without_default_roles ;; esac
  done
  query -e "SELECT CONCAT('DROP ROLE ', $account, ';') $accounts AND $is_role;
    SELECT 'REVOKE ALL PRIVILEGES, GRANT OPTION FROM PUBLIC;' FROM mysql.user WHERE user = 'PUBLIC'"
}

# Edits the statements of a dump, and never its rows, which begin with INSERT or a parenthesis.
# A grant must not set a password. Only a whole dump ends with the answer "complete".
adapt() {
  # shellcheck disable=SC2016 # The backticks are SQL's quotes.
  sed -E '/^LOCK TABLES `.*` WRITE;$/d
    s/^(SET @OLD_AUTOCOMMIT=@@AUTOCOMMIT), @@AUTOCOMMIT=0;$/\1;/
    # Otherwise a date such as 31 February, which an app may have stored, becomes zero.
    s/^(.{8} SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE=.)/\1ALLOW_INVALID_DATES,/
    /^-- Dump completed/,${
      s/^(GRANT .*`) (IDENTIFIED (BY PASSWORD|VIA)|OR)( [a-z0-9_]+| OR| USING| '\''[^'\'']*'\'')+/\1/
      ${/'"$last_line"'/a\
SELECT "complete";
      }
    }'
}

read_head
end_connections
reset=
if [ -n "$head" ]; then
  # The recipe of 1.18.0 saved such accounts without their plugin.
  case $head in *' ed25519 USING '*) query -e "INSTALL PLUGIN IF NOT EXISTS ed25519 SONAME 'auth_ed25519'" ;; esac
  reset=$(reset_accounts)
  run_generated "SELECT CONCAT('DROP DATABASE ', $(quoted schema_name), ';') $databases"
fi

# A row is twice as long in a dump. A connection keeps the limit that it began with, so only this one has the higher.
limit=$(query -e 'SELECT @@GLOBAL.max_allowed_packet; SET GLOBAL max_allowed_packet = 1073741824')
# The client prints a statement that fails, which may be huge or hold a password.
answer=$({
  echo "SET GLOBAL max_allowed_packet = $limit; SET lock_wait_timeout = 60, innodb_strict_mode = OFF, sql_mode = '';"
  echo '/*M!100201 SET max_statement_time = 0, check_constraint_checks = OFF */;'
  printf '%s\n' "$reset" "$head" "$line"
  adapt
} | query --comments 2>&1 | cut -c 1-300 | grep -aE '^(ERROR|complete$)' | sed "s/ near '.*//" | tail -n 1)
[ "$answer" = complete ] || fail "${answer:-the dump was cut off}"
