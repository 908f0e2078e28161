printf '%s\n' "$@" >/run/upstreams.new
mv /run/upstreams.new /run/upstreams
