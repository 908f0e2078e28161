#!/bin/bash
# Runs in the image of test/support/kernel-tools, and boots Debian's kernel with the files of /guest.
set -euo pipefail
cd /guest
version=$(ls /usr/lib/modules)
mkdir -p proc sys dev run tmp var/lib/router busybox usr/sbin
for folder in bin sbin lib lib64; do ln -s "usr/$folder" "$folder"; done
ln -s ../run var/run
cp /usr/bin/busybox busybox/
for applet in $(busybox --list | grep -vx busybox); do ln -s busybox "busybox/$applet"; done
ln -s /busybox/busybox usr/sbin/modprobe

nftables=$(find "/usr/lib/modules/$version" -name 'nft_*' -printf '%f\n' | cut -d. -f1)
# shellcheck disable=SC2086 # Each module is an argument.
modprobe --set-version "$version" --show-depends --all wireguard veth nf_conntrack_netlink $nftables |
  awk '$1 == "insmod" { print "/usr" substr($2, index($2, "/lib/")) }' | sort -u | xargs cp --parents -t .
find usr/lib/modules -name '*.xz' -exec unxz {} +
depmod --basedir . "$version" 2>/dev/null

find . | cpio --create --format newc --quiet >/tmp/initramfs
exec timeout 580 qemu-system-x86_64 -accel tcg -m 512 -nographic -no-reboot -nic none \
  -kernel "/boot/vmlinuz-$version" -initrd /tmp/initramfs \
  -append 'console=ttyS0 quiet no_timer_check panic=-1 mitigations=off cryptomgr.notests rdinit=/test/guest.sh'
