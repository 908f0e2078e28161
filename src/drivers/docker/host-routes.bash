# $1 is dns-options.awk, and $2 is host-routes.awk.
set -o pipefail
options=$(awk "$1" /etc/resolv.conf 2>/dev/null)
{ ip -o -4 route show table all && { ip -o -6 route show table all 2>/dev/null || true; }; } | options=$options awk "$2"
