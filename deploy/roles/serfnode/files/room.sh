# Creates the folder $1 and checks that it has space for the missing parts of $2 MB.
set -eu
umask 077
mkdir -p "$1"
# Remove parts of other images, left by failed runs. The parent folder may also have files of the user.
find "${1%/*}" -mindepth 1 -maxdepth 1 -type d -name "$(printf '[0-9a-f]%.0s' $(seq 16))" \
  ! -name "${1##*/}" -exec rm -rf {} +
free=$(df -Pm "$1" | awk 'NR == 2 { print $4 }')
there=$(du -sm "$1" | cut -f1)
if [ "$((free + there))" -le "$2" ]; then
  echo "the disk is full: images need $2 MB in $1, and $free MB are free" >&2
  exit 1
fi
