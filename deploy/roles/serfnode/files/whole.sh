# Runs in a node: waits up to $1 seconds until all other nodes ($2...) are alive and its children run.
# Children that wait for a role do not count, because that node may not be deployed yet.
end=$(($(date +%s) + $1))
shift
steady=0
while :; do
  seen=" $(serf members -status=alive 2>/dev/null | awk '{ print $2 }' | tr '\n' ' ')"
  missing=
  for address; do
    case $seen in *" $address "*) ;; *) missing="$missing $address" ;; esac
  done
  # A child in a crash loop is running some of the time.
  steady=$((steady + 1))
  ! grep -Eq '"state":"(backoff|pulling|starting)"' /run/serfnode/status.json || steady=0
  [ -n "$missing" ] || [ "$steady" -lt 5 ] || exit 0
  if [ "$(date +%s)" -ge "$end" ]; then
    [ -z "$missing" ] || echo "it does not see$missing" >&2
    [ "$steady" -ge 5 ] || echo "not all of its children run: $(serfnode ps | sed 1,2d | tr -s " ")" >&2
    exit 1
  fi
  sleep 0.2
done
