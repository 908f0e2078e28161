# The restart comes late, because the result of this script may travel through the agent.
set -e
printf %s "$1" >"$2.new"; : >"$3"; sync "$2.new"; mv "$2.new" "$2"; sync "${2%/*}"
(sleep 0.5; s6-svc -r /run/service/agent) >/dev/null 2>&1 &
