# Makes the folder $2 the same as its copy in $1. With $3, copies only that file of $1, to the file $2.
set -e
if [ -n "$3" ]; then
  # A container that mounts the file would not see one that is renamed over it.
  rsync -aAX --numeric-ids --ignore-times --inplace "$1/$3" "$2"
else
  rsync -aHAXS --numeric-ids --ignore-times --delete "$1/" "$2/"
fi
sync -f "$2"
