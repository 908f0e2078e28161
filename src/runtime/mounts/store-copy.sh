# The hash finds an archive that was cut off, and files that changed while they were read.
set -e
cd /copy; exec 9>lock; flock 9
trap 'rm -rf incoming; cat >/dev/null' EXIT
rm -rf incoming; mkdir incoming
tar -x --numeric-owner --warning=no-timestamp -C incoming
node /usr/lib/serfnode/path-probe.cjs hash:incoming/content | grep -q "$1" ||
  { echo 'it has changed while it was copied' >&2; exit 1; }
sync -f .
[ -e content ] || mv incoming/content .
sync .
