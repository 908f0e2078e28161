# Runs print_dump, and ends it when it would hold its locks for nothing. Docker never closes the output of
# a command whose reader has gone, so the command would wait for ever. It does close the input: a reader
# that holds the input open is missed at once, and any other after 15 minutes.
# Every process here is waited for, since a PostgreSQL that is process 1 restarts when it inherits a killed one.

lasts_a_second() { for _ in 1 2 3 4 5; do { sleep 0.2 && kill -0 "$1" 2>/dev/null; } || return 1; done; }

# Passes the dump on, in large blocks, which cost the engine less. When this ends, the dump fails at its next write.
relay() {
  exec 6<&0
  dd ibs=32768 obs=65536 <&6 >&3 2>/dev/null &
  copier=$! seconds=0 idle=0 before=
  exec 6<&- <&-
  { [ -p /dev/stdin ] && ! read -r _ && kill "$copier"; } <&5 >/dev/null 2>&1 &
  while lasts_a_second "$copier"; do
    seconds=$((seconds + 1)) now=$(grep char "/proc/$copier/io" 2>/dev/null || echo "$seconds")
    if [ "$now" = "$before" ]; then idle=$((idle + 1)); else idle=0 before=$now; fi
    [ "$idle" != 900 ] || { echo 'the dump has not moved for 15 minutes' >&2 && kill "$copier"; }
    # The dump programs have no limit that covers every wait for a lock.
    if [ $((seconds % 10)) = 0 ] && waiter=$(find_lock_waiter 2>/dev/null) && [ -n "$waiter" ]; then
      echo 'another connection has locked a table for over a minute' >&2
      cancel_query "$waiter" >/dev/null || true
    fi
  done
  kill $! 2>/dev/null || true
  wait $! 2>/dev/null || true
  wait "$copier"
}

exec 3>&1 5<&0 </dev/null
# sh has no pipefail, so the first half of the pipe says that it has succeeded.
outcome=$({ { print_dump; echo complete >&4; } | relay; } 4>&1)
[ "$outcome" = complete ]
