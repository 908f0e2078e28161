# The folder /run is new at each start of the router, so the file keeps the first servers since then.
[ -e /run/first-servers ] || echo "$1" >/run/first-servers
cat /run/first-servers /etc/resolv.conf
