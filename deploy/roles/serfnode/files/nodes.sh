# Prints a line of JSON for each container that is a node or is named $1: whether it is running, how it
# was deployed, and its cluster. Only the public ids of its token and of the replaced ones are kept.
ids=$({ docker ps -aq --filter "name=^/$1\$"; docker ps -aq --filter label=io.serfnode.image; } | sort -u)
for id in $ids; do
  line=$(docker inspect --format '{{$l := .Config.Labels}}{{if not (or (index $l "io.serfnode.child") (index $l "io.serfnode.helper"))}}"container":{{json (slice .Name 1)}},"running":{{.State.Running}},"deployed":{{json (index $l "io.serfnode.deployed")}}{{end}}' "$id") || continue
  [ -n "$line" ] || continue
  case $line in
  *'"running":true'*)
    more=$(docker exec "$id" sh -c '
      printf ",\"address\":\"%s\"" "$(timeout 30 /me)"
      sed -n "s/.*\(\"cluster\":\"[^\"]*\"\).*/,\1/p" /run/serfnode/boot.json
      sed -n "s/.*\(\"retired\":\[[^]]*\]\).*/,\1/p" /var/lib/serfnode/secret.json
      printf ",\"id\":\"%s\"" "$(timeout 30 serfnode token 2>/dev/null | cut -d- -f2)"' 2>/dev/null | tr -d '\n')
    ;;
  *) more= ;;
  esac
  echo "{$line$more}"
done
