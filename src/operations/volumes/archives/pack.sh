# Packs $2 in the folder $1. The same files give the same bytes, which a backup tool then stores once.
exec tar --numeric-owner --acls --xattrs --xattrs-include='*' -C "$1" \
  --format=posix --sort=name --pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime \
  --sparse --warning=no-file-ignored -c "$2"
