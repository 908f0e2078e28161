while read -rt "$1"; do :; done
