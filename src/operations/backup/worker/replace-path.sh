# Makes the mounted path in $2 the same as its copy in $1. $3 is the name of a single file, if it is one.
set -e
if [ -n "$3" ]; then
  # A mounted file cannot be renamed over.
  rsync -aAX --numeric-ids --ignore-times --inplace "$1/$3" "$2/$3"
else
  rsync -aHAXS --numeric-ids --ignore-times --delete "$1/" "$2/"
fi
sync -f "$2/$3"
