# Removes the node $1 with its children; with $2=true their volumes too, named ones as well.
set -eu
command -v docker >/dev/null || exit 0
docker version >/dev/null
image=$(docker inspect --format '{{.Image}}' "$1" 2>/dev/null) || exit 0
if [ -z "$(docker inspect --format '{{index .Config.Labels "io.serfnode.image"}}' "$1")" ]; then
  echo "container $1 is no node" >&2
  exit 1
fi
names=
if [ "$2" = true ]; then
  id=$(docker inspect --format '{{.Id}}' "$1")
  all=$(docker ps -aq --filter "label=io.serfnode.owner=$id")
  # shellcheck disable=SC2086 # Each id is an argument.
  names=$(docker inspect --format '{{range .Mounts}}{{if eq .Type "volume"}}{{.Name}} {{end}}{{end}}' "$id" $all)
fi
# shellcheck disable=SC2046 # Without the flag there must be no argument.
docker run --rm --label io.serfnode.helper=cli -v /var/run/docker.sock:/var/run/docker.sock \
  "$image" rm $([ "$2" != true ] || echo --volumes) "$1"
for name in $names; do
  # Another container may still use it.
  [ -z "$(docker ps -aq --filter "volume=$name")" ] || continue
  ! docker volume inspect "$name" >/dev/null 2>&1 || docker volume rm "$name"
done
