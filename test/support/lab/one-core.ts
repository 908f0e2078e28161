import { IMAGE } from '../images.ts'
import type { LabHost } from './host.ts'

/** For `docker run`: twelve busy processes with the weight of four containers. They end by themselves. */
export const HOG = [
  ...['--name', 'hog', '--cpu-shares', '4096', '--network', 'none', '--no-healthcheck'],
  ...['--entrypoint', 'perl', IMAGE, '-e', 'for (1 .. 11) { fork or last } alarm 400; 1 while 1'],
]

/** `$1` is the parent cgroup of the host's containers. A cpuset of cgroup v1 shrinks from its leaves up. */
const CONFINE = `
core=$(sed -n 's/^Cpus_allowed_list:.*[^0-9]//p' /proc/self/status)
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  cpuset=/sys/fs/cgroup$1 cpu=$cpuset
  mkdir -p "$cpuset/engine"
else
  cpuset=/sys/fs/cgroup/cpuset$1 cpu=/sys/fs/cgroup/cpu$1
  mkdir -p "$cpuset/engine" "$cpu/engine"
  cat "$cpuset/cpuset.mems" >"$cpuset/engine/cpuset.mems"
fi
find "$cpuset" -depth -name cpuset.cpus -printf '%d %p\\n' | sort -rn | while read -r _ file; do
  echo "$core" >"$file" || [ ! -e "$file" ]
done
for pid in $(cat /run/docker.pid) $(cat /run/docker/containerd/containerd.pid); do
  echo "$pid" >"$cpuset/engine/cgroup.procs"
  echo "$pid" >"$cpu/engine/cgroup.procs"
done`

/**
 * Confines a host's containers and its engine to one core, for as long as it is on. Its services can
 * then saturate it, and the engine competes with them like one more container. The host must have run
 * a container.
 */
export const confineToOneCore = async (host: LabHost, labCgroup: string): Promise<void> => {
  await host.exec(['sh', '-ec', CONFINE, 'sh', `/${labCgroup}/${host.name}`])
}
