for name; do
  [ "$(stat -c %m%F "$name/_data")" = /volumesdirectory ] && continue
  echo "the folder of volume $name is a link, or on a disk of its own" >&2; exit 1
done
