# Only a port that Docker publishes passes ufw, and the machine has no image yet, so the receiver's
# image is the machine's own Perl. The archive has no name, so it cannot be left behind.
clean_up() { docker rm -f "$RECEIVER"; docker rmi "$RECEIVER"; }
main() {
  clean_up >/dev/null 2>&1
  trap 'clean_up >/dev/null 2>&1' EXIT
  trap 'exit 1' HUP INT PIPE TERM
  set -e
  file=$(mktemp -p /var/tmp)
  # shellcheck disable=SC2094 # The file is read only after it has been written.
  exec 3>"$file" 4<"$file" 5<"$file"; rm "$file"
  perl=$(command -v perl) || { echo 'it has no Perl'; exit 1; }
  # shellcheck disable=SC2046 # Each library is an argument.
  tar -chf - "$perl" $(ldd "$perl" | grep -o '/[^ ]*') 2>/dev/null | docker import - "$RECEIVER" >/dev/null
  docker run --name "$RECEIVER" --label "$LABEL=image-receiver" --log-driver none --read-only \
    --user 65534 --cap-drop ALL -p "$GOSSIP_PORT:$GOSSIP_PORT" "$RECEIVER" \
    "$perl" -e "$PROGRAM" "$HASH" "$SIZE" "$GOSSIP_PORT" "$SILENCE_SECONDS" "$MEGABYTE" >&3
  [ "$(sha256sum <&4)" = "$HASH  -" ] || { echo 'the archive was changed on its way'; exit 1; }
  docker load -q <&5
}
main </dev/null
