// The engine has few status codes, and tells most failures apart only by its message. These are the
// messages of Docker, Podman, their runtimes and the kernel on which a caller decides.
import { describeError } from '../../lib/errors.ts'

const CAUSES = {
  'disk-full': /no space left on device/i,
  // A mount point that a container's own read-only mount rules out has the same errno.
  'disk-unwritable':
    /disk quota exceeded|input\/output error|^(?!.*mount(ing|point)).*read-only file system/is,
  'out-of-memory': /cannot allocate memory|out of memory/i,
  'out-of-handles': /too many open files|resource temporarily unavailable|pthread_create failed/i,
  'no-such-resource':
    /could not select device driver|unknown (or invalid )?runtime|range of CPUs is/i,

  'port-in-use': /port is already allocated|address already in use|ports are not available/i,
  'port-allocated': /port is already allocated/i,
  'no-such-address': /cannot assign requested address/i,
  'no-tun-device': /\/dev\/net\/tun/,
  'no-ipv6': /net.ipv6.conf/,
  'sysctl-refused': /sysctl|tcp_mtu_probing/i,
  'already-connected': /already exists in network|is already connected/,
  'not-connected': /is not connected/,
  'subnet-in-use': /networks have overlapping IPv[46]/,
  'network-in-use': /active endpoints/,

  'no-such-image': /No such image|pull access denied|repository does not exist|manifest.* unknown/i,
  'login-required':
    /no basic auth credentials|unauthorized|authentication required|access (denied|forbidden)|: denied$/i,
  'registry-unreachable':
    /(lookup|dial tcp|proxyconnect).*(no such host|refused|timeout|unreachable|misbehaving)|TLS handshake|request canceled/i,

  'no-such-program': /executable file not found in/i,
  'no-bind-source': /bind source path does not exist|statfs .*: no such file/i,
  // Below a file, or out of the reach of a rootless engine or Docker Desktop.
  'bind-unreachable':
    /(invalid mount config|mkdir|statfs).*(not a directory|permission denied)|mounts denied/i,
  'duplicate-mount': /duplicate mount point/i,
  'mount-below-link': /path escapes from parent/,
  'mount-not-shared': /not a shared mount/,
  'no-fuse-device': /\/dev\/fuse/,
  'being-removed': /removal .* already in progress/,
  'logs-unreadable': /does not support reading|cannot read logs/,

  'needs-buildkit': /BuildKit/i,
  'build-step-failed': /non-zero code|exit (code|status)/,
} satisfies Record<string, RegExp>

export type EngineCause = keyof typeof CAUSES

/** `error` is an error of the engine, one that wraps it, or its text. It may have several causes. */
export const hasCause = (error: unknown, cause: EngineCause): boolean =>
  CAUSES[cause].test(describeError(error))

/** What a builder's error says about the Dockerfile. */
export const parseBuildError = (message: string) => ({
  line: Number(/line (\d+)/.exec(message)?.[1] ?? Number.POSITIVE_INFINITY),
  unknownFlag: /unknown flag: (?:--)?([\w-]+)/i.exec(message)?.[1],
  buildkitFlag: /--([\w-]+) option requires BuildKit/i.exec(message)?.[1],
  deniedEntitlement: /granting entitlement (\S+) is not allowed/.exec(message)?.[1],
  hasUnknownInstruction: /unknown instruction/i.test(message),
  namesFrontend: message.includes('docker/dockerfile'),
  // Docker Hub answers a request for a missing repository with both.
  needsLogin: hasCause(message, 'login-required') && !message.includes('does not exist'),
  mayLackImage: /no such host|connection refused|not found|denied|does not exist/i.test(message),
})
