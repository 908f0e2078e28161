# Up to 1.9.4. The files below $1 keep a laptop's modes and owners, so this folder alone
# keeps a server's users out.
chown "$(id -u):$(id -g)" "$1"; chmod 700 "$1"
