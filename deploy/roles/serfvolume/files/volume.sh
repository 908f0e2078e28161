# Creates the container $1 from the image $2 with the volumes $3..., unless it exists with the same ones.
set -eu
name=$1 image=$2
shift 2
wanted="$*"
if there=$(docker inspect --format '{{index .Config.Labels "io.serfnode.volumes"}}' "$name" 2>/dev/null); then
  [ "$there" != "$wanted" ] || exit 0
  echo "container $name has other volumes ($there): remove it, after saving what is in them" >&2
  exit 1
fi
for volume; do
  set -- "$@" --volume "$volume"
  shift
done
docker create --name "$name" --label io.serfnode.helper=volumes --label "io.serfnode.volumes=$wanted" "$@" "$image" true
