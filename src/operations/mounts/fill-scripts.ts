// The shell scripts that fill a new data folder on a host. $1 is the folder of all projects.
import { CLOSE_ROOT } from '../../runtime/mounts/managed-root.ts'
import { UNPACK } from '../../runtime/mounts/path-helper.ts'
import { CONTENT } from '../../runtime/mounts/stored-copies.ts'

/**
 * Unpacks into $3. The staging folders of other commands begin with $2. Each is renamed before it is
 * deleted, so that its command cannot put it in place meanwhile.
 */
export const STAGE = `
trap 'cat >/dev/null' EXIT
${CLOSE_ROOT}
for old in "$2".*; do if mv -T "$old" "$3.old" 2>/dev/null; then rm -rf "$3.old"; fi; done
mkdir -p "$3"; chmod 700 "$3"
${UNPACK} -C "$3" || { rm -rf "$3"; exit 1; }`

/**
 * Moves what is staged in $4, if anything, to $5, and writes the note $3 to $2. It is a second helper,
 * since tar may not notice that an archive was cut off. A tree of empty folders at $5 is kept as a
 * part of the content, and anything else there ends the script before it has changed that.
 */
export const COMMIT = `
${CLOSE_ROOT}
if [ -n "$4" ]; then
  taken() { echo "$1 is not empty, so it was left as it is" >&2; exit 1; }
  new="$4/${CONTENT}"; mkdir -p "\${5%/*}"
  if [ -d "$5" ]; then
    [ -z "$(find "$5" ! -type d -print -quit)" ] || taken "$5"
    if [ -d "$new" ]; then
      tar -c --numeric-owner -f "$4/folders" -C "$5" .
      ${UNPACK} --skip-old-files -f "$4/folders" -C "$new"; rm "$4/folders"
    else [ -z "$(ls -A "$5")" ] || taken "$5"; fi
  fi
  sync -f "$4"
  [ ! -d "$5" ] || find "$5" -type d -empty -delete
  [ ! -e "$5" ] && [ ! -L "$5" ] || taken "$5"
  mv -Tn "$new" "$5"; rmdir "$4"
fi
mkdir -p "\${2%/*}"; printf '%s\\n' "$3" >"$2.new"; sync -f "$2.new"; mv "$2.new" "$2"; sync "\${2%/*}"`
