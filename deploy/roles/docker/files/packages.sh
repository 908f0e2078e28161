# Prints the name and description of each Docker package, or nothing if Docker is installed.
set -eu
if command -v dockerd >/dev/null; then exit; fi
if ! command -v apt-get >/dev/null; then
  echo 'Docker is missing, and this is neither Debian nor Ubuntu' >&2
  exit 1
fi
LC_ALL=C apt-get update -q >&2
apt-cache search --names-only '^docker(\.io|-cli)$'
