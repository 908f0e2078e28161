# Prints `routes`, the options, the destinations, and a full stop, as one line. That line may be cut off, so
# single addresses come last. Docker gives a bridge two routes to its IPv6 subnet; they count as one.
$1 ~ /^(broadcast|multicast|anycast|unreachable|prohibit|throw)$/ { next }
{ to = ($1 == "local" || $1 == "blackhole") ? $2 : $1 }
{ device = ""; for (i = 2; i < NF; i++) if ($i == "dev") device = $(i + 1) }
seen[to, device]++ { next }
to ~ /^(fe80:|127\.)/ { next }
to ~ /\// { ranges = ranges " " to; next }
{ addresses = addresses " " to }
END { print "routes " ENVIRON["options"] ranges addresses " ." }
