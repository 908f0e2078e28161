# Prints a line of JSON for each of the images $2... that exists here. Images are compared by `mark`,
# because engines compute ids in different ways. On the control machine, where $1 is empty, the images
# of the children are also read from the node image $2.
images() {
  shift
  config='.Config.Env .Config.Entrypoint .Config.Cmd .Config.Labels .Config.User .Config.WorkingDir'
  for image; do
    docker image inspect "$image" 2>/dev/null --format \
      '{"image":"'"$image"'","mark":{{json (print .Created .RootFS.Layers '"$config"')}}}' || true
  done
}
# Do not mistake an unresponsive engine for one without images: they would be pulled from a registry.
if command -v docker >/dev/null && ! docker version >/dev/null; then
  echo "Docker does not answer on $(uname -n)" >&2
  exit 1
fi
images "$@"
if [ -z "$1" ] && docker image inspect "$2" >/dev/null 2>&1; then
  children=$(docker run --rm --network none --label io.serfnode.helper=cli "$2" validate /serfnode.yml --json \
    2>/dev/null | tr -d ' "\n' | sed -n 's/.*,images:\[\([^]]*\)\].*/\1/p' | tr , ' ')
  for child in $children; do echo '{"child":"'"$child"'"}'; done
  # shellcheck disable=SC2086 # Each image is an argument.
  images "" $children
fi
