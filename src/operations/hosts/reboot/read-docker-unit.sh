# Prints whether docker.service is enabled, or nothing if systemd does not run that unit.
# docker.socket does not count: it starts no container until a client connects.
if systemctl is-active --quiet docker.service 2>/dev/null; then
  systemctl is-enabled docker.service || true
fi
