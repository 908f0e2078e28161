#!/bin/bash
# The first process of the virtual machine, which ends with it. It prints each observation as `@NAME VALUE`.
#
#   client1 - router1 - this namespace, as the link between the hosts - router2 - client2
export PATH=/usr/sbin:/usr/bin:/busybox
set -eu
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
modprobe nf_conntrack
sysctl -qw net.ipv4.ip_forward=1

report() { echo "@$1 $("${@:2}" 2>&1 | paste -sd ' ')"; }

create_host() {
  ip netns add "router$1"
  ip netns add "client$1"
  ip netns exec "router$1" sysctl -qp /test/sysctls
  ip -batch - <<END
link add host$1 up type veth peer name eth0 netns router$1
address add 172.2$1.0.1/24 dev host$1
END
  ip -n "router$1" -batch - <<END
link add eth1 up type veth peer name eth0 netns client$1
link set lo up
link set eth0 up
address add 172.2$1.0.2/24 dev eth0
address add 10.210.0.2/24 dev eth1
address add fd00::2/64 dev eth1
END
  ip -n "client$1" -batch - <<END
link set eth0 up
address add 10.210.0.1$1/24 dev eth0
address add fd00::1$1/64 dev eth0 nodad
END
  mkdir -p "/tmp/router$1/run" "/tmp/router$1/saved"
}

# Runs a command as in the container of router $1.
in_router() {
  # shellcheck disable=SC2016 # The inner shell expands these.
  UPLINK_GATEWAY=172.2$1.0.1 ip netns exec "router$1" sh -ec \
    'mount --bind $0/run /run; mount --bind $0/saved /var/lib/router; exec "$@"' "/tmp/router$1" "${@:2}"
}

# Applies the input /test/$2 in router $1, with the real keys in place of the placeholders.
apply() {
  sed -f /tmp/keys.sed "/test/$2" | in_router "$1" /usr/lib/serfnode/router/apply
}

learn_key() {
  local key
  key=$(apply "$1" "alone$1" | sed -n 's/^key //p')
  sed -i "1i s|$(<"/test/placeholder$1")|$key|" /tmp/keys.sed
}

send() { ip netns exec client1 perl /test/traffic.pl "$@"; }
fragments() { awk '/^Ip: [0-9]/ { print $20 }' /proc/net/snmp; }
bytes_sent() { in_router 1 wg show wg0 transfer | awk '{ sum += $3 } END { print sum }'; }
count_peers() { in_router 1 wg show wg0 peers | wc -l; }

check() { echo 1 "$@" | in_router 1 perl /test/checks.pl 7840 | cat; }

# Turns router 1 to a fallback that passes nothing on, and sends one datagram from there over UDP.
try_udp() {
  perl /test/traffic.pl capture 172.21.0.1 496 >/tmp/datagram &
  local deadline=$((SECONDS + 60))
  until [ -s /tmp/datagram ]; do
    [ $SECONDS -lt $deadline ] || { echo 'no datagram was captured'; return; }
    # In every round, since any packet of the peer, such as a keepalive, turns WireGuard back to it.
    in_router 1 wg set wg0 peer "$(in_router 1 wg show wg0 peers)" endpoint 172.21.0.1:9000
    check ping 464 1 10.210.0.22 >/dev/null
  done
  check send 172.22.0.2 7840 "$(</tmp/datagram)" 512 10.210.0.22
  rm /tmp/datagram
}

echo '#' >/tmp/keys.sed
create_host 1
create_host 2
ip netns exec client2 perl /test/traffic.pl serve

module=$(find /usr/lib/modules -name wireguard.ko)
mv "$module" /tmp/module
report without-module apply 1 alone1
mv /tmp/module "$module"

learn_key 1
learn_key 2
apply 1 joined1
apply 2 joined2
report kind sh -c 'ip -n router1 -details link show wg0 | grep -o wireguard'

# The link is as small as the configuration says, and nobody is told of a packet that is too large.
ip route replace 172.21.0.0/24 dev host1 mtu lock 1280
ip route replace 172.22.0.0/24 dev host2 mtu lock 1280
nft 'table ip link { chain output { type filter hook output priority 0; ip protocol icmp drop; }; }'
report tcp4 send tcp 10.210.0.12 300000
report tcp6 send tcp fd00::12 300000
report udp-9000 send udp 10.210.0.12 9000
report fragments fragments
report udp-1472 send udp 10.210.0.12 1472
report udp6-9000 send udp fd00::12 9000

report ping check ping 28 6 10.210.0.22
report ping-unknown check ping 28 6 10.210.0.23
report age check age "$(in_router 1 wg show wg0 peers)"
nft 'table ip wall { chain forward { type filter hook forward priority 0; ip saddr 172.22.0.2 drop; }; }'
report trial-blocked try_udp
nft delete table ip wall
report trial-open try_udp

apply 1 with-third
report peers-with-third count_peers
report bytes-sent bytes_sent

apply 2 no-tunnel
report interfaces-without-tunnel in_router 2 ls /sys/class/net
rm /tmp/router2/saved/wg0.key
learn_key 2
apply 2 joined2
apply 1 joined1
report new-key send tcp 10.210.0.12 1000
report peers-with-new-key count_peers
