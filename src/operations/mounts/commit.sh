# Moves what is staged in $4, if anything, to $5, and writes the note $3 to $2. It is a second helper, since
# tar may not notice that an archive was cut off. A tree of empty folders at $5 is kept as a part of the
# content, and anything else there ends the script before it has changed that.
set -e
chown "$(id -u):$(id -g)" "$1"; chmod 700 "$1"
if [ -n "$4" ]; then
  taken() { echo "$1 is not empty, so it was left as it is" >&2; exit 1; }
  new="$4/content"; mkdir -p "${5%/*}"
  if [ -d "$5" ]; then
    [ -z "$(find "$5" ! -type d -print -quit)" ] || taken "$5"
    if [ -d "$new" ]; then
      tar -c --numeric-owner -f "$4/folders" -C "$5" .
      tar -x --numeric-owner --warning=no-timestamp --skip-old-files -f "$4/folders" -C "$new"; rm "$4/folders"
    else [ -z "$(ls -A "$5")" ] || taken "$5"; fi
  fi
  sync -f "$4"
  [ ! -d "$5" ] || find "$5" -type d -empty -delete
  if [ -e "$5" ] || [ -L "$5" ]; then taken "$5"; fi
  mv -Tn "$new" "$5"; rmdir "$4"
fi
mkdir -p "${2%/*}"; printf '%s\n' "$3" >"$2.new"; sync -f "$2.new"; mv "$2.new" "$2"; sync "${2%/*}"
