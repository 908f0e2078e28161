# On the control machine: saves the images $3... compressed into the folder $1, in parts of $2 MB, unless
# they exist. Prints for each part its name, its number, the number of parts, the megabytes up to its
# end, and the total megabytes.
set -eu
folder=$1 mb=$2
shift 2
if [ ! -d "$folder" ]; then
  mkdir -p "${folder%/*}"
  # Remove what failed runs have left.
  archive=$(printf '[0-9a-f]%.0s' $(seq 16))
  find "${folder%/*}" -mindepth 1 -maxdepth 1 -type d \( -name "$archive" -o -name "$archive.new" \) \
    -mtime +1 -exec rm -rf {} +
  rm -rf "$folder.new"
  mkdir "$folder.new"
  { docker save "$@" || touch "$folder.new/failed"; } | gzip -n4 | split -b "${mb}m" - "$folder.new/part."
  [ ! -e "$folder.new/failed" ] || exit 1
  mv "$folder.new" "$folder"
fi
cd "$folder"
# shellcheck disable=SC2012 # split has chosen the names.
wc -c part.* | awk -v count="$(ls part.* | wc -l)" '
  $2 != "total" { bytes += $1; name[NR] = $2; upto[NR] = bytes }
  END { for (n = 1; n <= count; n++) printf "%s %d %d %.0f %.0f\n", name[n], n, count, upto[n] / 1e6, bytes / 1e6 }'
