# tar accepts an archive that was cut off between two files. With -R it says whether it saw the end mark.
set -e
end=$(tar --numeric-owner --acls --xattrs --xattrs-include='*' -C "$1" --warning=no-timestamp -xpR)
case $end in *'Block of NULs'*) ;; *) echo 'the input is no complete tar archive' >&2; exit 1 ;; esac
cat >/dev/null
sync -f "$1/$2"
