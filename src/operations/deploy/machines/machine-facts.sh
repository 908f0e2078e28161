# `uname -m` would name the kernel's type, which is arm64 also under a 32-bit Raspberry Pi OS.
main() {
  echo "hostname=$(uname -n)"
  if docker version >/dev/null; then echo docker=usable; return; fi
  echo "arch=$(dpkg --print-architecture)"
  grep -Eq '^ID(_LIKE)?=.*(debian|ubuntu)' /etc/os-release && echo debian=yes
  [ "$(id -u)" = 0 ] || as_root='sudo -n'
  $as_root true && echo root=yes
  if $as_root docker version >/dev/null; then echo docker=denied
  elif ! command -v docker >/dev/null; then echo docker=missing
  elif dpkg --audit | grep -Eq '^ docker(.io|-cli) '; then echo docker=missing
  else echo docker=unusable; fi
}
main </dev/null 2>/dev/null
