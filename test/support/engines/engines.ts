import type { Suite } from '../../../scripts/setup/base.ts'

/** An engine from Debian's packages that runs in its own container. */
export type EngineKind = {
  title: string
  suite: Suite
  packages: readonly string[]
  /** The command that serves the API at a socket. */
  serve(socket: string): string[]
}

const DOCKER = ['docker.io', 'iptables']
const PODMAN = ['podman', 'crun', 'netavark', 'aardvark-dns', 'catatonit', 'iptables', 'nftables']

/** Containers get a cgroup next to that of the engine. */
const dockerd =
  (...flags: string[]) =>
  (socket: string): string[] => [
    'dockerd',
    '-H',
    `unix://${socket}`,
    '--exec-opt',
    'native.cgroupdriver=cgroupfs',
    '--cgroup-parent',
    '/serfnode-test-engine',
    ...flags,
  ]

/** Podman assumes cgroup v2 if systemd has mounted the unified hierarchy too. */
const podman = (socket: string): string[] => {
  const unmount = 'umount /sys/fs/cgroup/unified 2>/dev/null'
  return ['sh', '-c', `${unmount}; exec podman system service --time=0 "$0"`, `unix://${socket}`]
}

export const ENGINES = {
  'debian-12': { title: 'Docker', suite: 'bookworm', packages: DOCKER, serve: dockerd() },
  'debian-13': { title: 'Docker', suite: 'trixie', packages: DOCKER, serve: dockerd() },
  docker: { title: 'Docker', suite: 'sid', packages: DOCKER, serve: dockerd() },
  'docker-containerd': {
    title: "Docker with containerd's image store",
    suite: 'sid',
    packages: DOCKER,
    serve: dockerd('--feature', 'containerd-snapshotter=true'),
  },
  'podman-4': { title: 'Podman', suite: 'bookworm', packages: PODMAN, serve: podman },
  podman: { title: 'Podman', suite: 'sid', packages: PODMAN, serve: podman },
} as const satisfies Record<string, EngineKind>

export type EngineName = keyof typeof ENGINES
