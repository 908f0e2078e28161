# Unpacks into $3. The staging folders of other commands begin with $2. Each is renamed before it is deleted,
# so that its command cannot put it in place meanwhile.
set -e
trap 'cat >/dev/null' EXIT
chown "$(id -u):$(id -g)" "$1"; chmod 700 "$1"
for old in "$2".*; do if mv -T "$old" "$3.old" 2>/dev/null; then rm -rf "$3.old"; fi; done
mkdir -p "$3"; chmod 700 "$3"
tar -x --numeric-owner --warning=no-timestamp -C "$3" || { rm -rf "$3"; exit 1; }
