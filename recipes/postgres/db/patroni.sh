# shellcheck shell=bash
# What the scripts of db share.

# shellcheck source-path=SCRIPTDIR/..
. member.sh

# Prints Patroni's status of the member $1 as JSON, or nothing if it does not answer.
status_of() { curl -s --noproxy '*' -m 10 "http://$1:8008/patroni" || true; }

# Prints primary, replica, uninitialized (it has no data) or another role; nothing without an answer.
role_of() { status_of "$1" | jq -r .role; }

others_are_empty() {
  local other
  for other in "${others[@]}"; do [ "$(role_of "$other")" = uninitialized ] || return 1; done
}

# Sends the JSON $2 to the path $1 of this member's API. The password is on no command line.
ask_patroni() {
  local login
  read_secret PATRONI_RESTAPI_PASSWORD
  login=$(printf %s "$PATRONI_RESTAPI_USERNAME:$PATRONI_RESTAPI_PASSWORD" | base64 -w0)
  curl -sS --noproxy '*' -m 40 -w '\n' -H @- -d "$2" "http://localhost:8008/$1" <<<"Authorization: Basic $login"
}

# If NAME_FILE is set for the name $1, that file holds the variable's value.
read_secret() {
  local file=$1_FILE value
  [ -n "${!file:-}" ] || return 0
  value=$(<"${!file}")
  export "$1=$value"
  unset "$file"
}

etcd() { etcdctl --endpoints etcd:2379 "$@"; }
