# Changes with any change below the folders, and with a boot: a disk may lose what it has confirmed.
{ cat /proc/sys/kernel/random/boot_id; find "$@" -printf '%i %C@ %s %p\0'; } | sha256sum
