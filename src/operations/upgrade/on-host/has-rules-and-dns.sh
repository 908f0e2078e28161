nft list tables | grep -q . && grep -qsx unbound /proc/[0-9]*/comm
