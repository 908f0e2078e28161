# Maps the source port $1 to the range $2. Tries nft and legacy iptables, since some kernels have only one of them.
set -- POSTROUTING -p udp --sport "$1" ! -o lo -j MASQUERADE --to-ports "$2"
for kind in nft legacy; do
  "iptables-$kind" -w 2 -t nat -C "$@" 2>/dev/null && echo ready && exit
  problem=$("iptables-$kind" -w 2 -t nat -A "$@" 2>&1) && echo ready && exit
done
echo "$problem" | tr '\n' ' '
