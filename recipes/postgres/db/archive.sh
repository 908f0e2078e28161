# shellcheck shell=bash
# What the scripts of the archive share. In /run/postgresql:
#
#   archive/       the storage's settings and keys. Without it, there is no archive
#   stanza         the name of this database's archive, once the storage has that
#   archived       the newest log file that no member has to keep for the archive
#   dropped        the newest that this member has given up
#   gap            log was dropped since the last base backup
#   archive-error  why the log does not arrive; base-error is that of a base backup

# shellcheck source-path=SCRIPTDIR
. patroni.sh

ARCHIVE=/run/postgresql/archive

# Reads Serfnode's JSON, whose `files` has the content of each by its name.
unpack_archive_settings() {
  local name content
  install -d -o postgres -m 700 "$ARCHIVE"
  while read -r name content; do
    base64 -d <<<"$content" | install -o postgres -m 600 /dev/stdin "$ARCHIVE/$name"
  done < <(jq -r '.files | to_entries[] | "\(.key) \(.value | @base64)"')
}

# Reads pgBackRest's output, and prints the cause. The lines with its requests are left out.
explain() {
  local text
  text=$(cat)
  { grep -m1 -oP 'ERROR: \[\d+\]: \K.*' <<<"$text" || echo 'the storage does not answer'; grep -m1 -oP '<Message>\K[^<]*' <<<"$text"; } |
    paste -sd' ' | sed -E 's/^(known hosts failure: .*): LIBSSH2.*/\1. They need all keys of the server, as ssh-keyscan prints them; check their fingerprints/' | cut -c1-300
}

# Prints the archive's name. Fails with the cause if the storage does not have it within $1 seconds.
await_stanza() {
  local end=$((SECONDS + $1))
  until cat /run/postgresql/stanza 2>/dev/null; do
    if ((SECONDS >= end)) || [ -s /run/postgresql/archive-error ]; then
      cat /run/postgresql/archive-error >&2 2>/dev/null || echo 'the storage does not answer' >&2
      return 1
    fi
    nap 0.2
  done
}
