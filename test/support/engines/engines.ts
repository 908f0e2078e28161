import type { Suite } from '../../../scripts/setup/base.ts'

/** An engine from Debian's packages that runs in its own container. */
export type EngineKind = {
  title: string
  suite: Suite
  packages: readonly string[]
  /** A seccomp profile in this folder, which the engine's containers inherit. */
  seccomp?: string
  /** The command that serves the API at a socket. */
  serve(socket: string): string[]
}

const DOCKER = ['docker.io', 'iptables']
const ROOTLESS = [...DOCKER, 'rootlesskit', 'slirp4netns', 'uidmap', 'iproute2', 'procps']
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

/** The socket's folder is the user's runtime directory, as /run/user/UID is on a real machine. */
const ROOTLESS_SCRIPT = `
useradd --create-home user
mkdir -p /dev/net; mknod -m 666 /dev/net/tun c 10 200
export HOME=/home/user XDG_RUNTIME_DIR=$(dirname "$0")
chown user "$XDG_RUNTIME_DIR" /var/lib/docker
exec setpriv --reuid user --regid user --init-groups \\
  /usr/share/docker.io/contrib/dockerd-rootless.sh --data-root /var/lib/docker`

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
  'docker-rootless': {
    title: 'Docker without root',
    suite: 'trixie',
    packages: ROOTLESS,
    serve: (socket) => ['sh', '-ec', ROOTLESS_SCRIPT, socket],
  },
  'docker-nftables': {
    title: 'Docker without legacy iptables',
    suite: 'trixie',
    packages: DOCKER,
    seccomp: 'no-legacy-iptables.json',
    serve: dockerd(),
  },
  'podman-4': { title: 'Podman', suite: 'bookworm', packages: PODMAN, serve: podman },
  podman: { title: 'Podman', suite: 'sid', packages: PODMAN, serve: podman },
} as const satisfies Record<string, EngineKind>

export type EngineName = keyof typeof ENGINES
