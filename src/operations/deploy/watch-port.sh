# Debian and Ubuntu always have Perl.
[ "$(id -u)" = 0 ] || set -- sudo -n
exec "$@" perl -e "$PROGRAM" "$GOSSIP_PORT" "$WATCH_SECONDS" </dev/null
