// Why a host's death would stop a service, and the smallest change that helps. No advice may start a
// service on empty data, and one that only the user can judge names its condition.

type Action = { command: string; isAfterLoss?: true }

/** `SUBJECT` and `SERVICE` are filled in: in a reason with a list, and in a command for each risk. */
export type RiskText = readonly [reason: string, advice: string, action?: Action]

const BY_LABEL =
  'label all such hosts (with host label) and add a constraint node.labels.KEY == VALUE'
const FAILOVER = 'failover: { max_loss: 15m }'
const STANDBY = `x-serfnode: { standby: { every: 5m, ${FAILOVER} } }`

/** In the order in which to deal with them. */
export const RISK_TEXTS = {
  'no-other-host': ['no other host is up', 'start one, or run', { command: 'serfnode host add' }],
  'old-spec': ['deployed with Serfnode 1.1.0 or older', 'run again', { command: 'serfnode up' }],
  'old-host': ['an older Serfnode on SUBJECT', 'update it with', { command: 'serfnode upgrade' }],
  'writable-folder': [
    'writable mount of SUBJECT',
    'add :ro if it is only read; otherwise make it a volume, which can be replicated; in its project',
    { command: 'serfnode volume convert SUBJECT' },
  ],
  'writable-file': [
    'writable mount of the file SUBJECT',
    'add :ro if it is only read; otherwise stop the service, move the file into a folder of its own, and mount that',
  ],
  'absolute-path': [
    'mount of the absolute path SUBJECT',
    "copy it into the project's folder, and mount it by a relative path with :ro",
  ],
  'large-path': [
    'mount of SUBJECT, too large to be sent along',
    'mount only the parts that are needed, or make it a volume, which can have a standby copy; in its project',
    { command: 'serfnode volume convert SUBJECT' },
  ],
  'unsent-path': [
    'mount of SUBJECT, of which the release has no copy',
    'up warns of the cause; remove that, and repeat it',
  ],
  'volumes-from': [
    'volumes_from',
    'mount the same named volumes in each service instead; copy the files of an anonymous one first',
  ],
  'volume-driver': [
    'a driver or driver_opts on SUBJECT',
    'stop the service, copy the files into a plain volume, and mount that with a standby copy',
  ],
  'no-standby': [
    'no copy of SUBJECT',
    `for uploads and small stores, add to the volume: x-serfnode: { replicated: true }; for a large database, ${STANDBY}, which loses the writes since the last copy; both need three hosts`,
  ],
  'anonymous-volume': [
    'an anonymous volume at SUBJECT',
    `if it is only a cache, add that path to the service's tmpfs; to keep its data, add keep:/unused to the service's volumes, and declare the volume keep with ${STANDBY}; the anonymous volume is then copied along with it`,
  ],
  'two-hosts': [
    'a standby copy takes over by itself only with failover, and three hosts up',
    'start or add a host; until then, after a loss run',
    { command: 'serfnode promote SERVICE', isAfterLoss: true },
  ],
  'no-failover': [
    'a standby copy without failover',
    `write standby: { every: 5m, ${FAILOVER} } if that much may be lost, and keep its other keys; otherwise after a loss run`,
    { command: 'serfnode promote SERVICE', isAfterLoss: true },
  ],
  'no-run': [
    'the job has not run yet, so its volume has no standby copy',
    'wait for its first run, or start one now',
    { command: 'serfnode jobs run SERVICE' },
  ],
  'no-copy': [
    'the standby copy is not complete yet',
    'wait for it with',
    { command: 'serfnode volume copy SERVICE' },
  ],
  'unready-member': [
    'no member to spare while SUBJECT is not ready',
    'see what it waits for with',
    { command: 'serfnode explain SERVICE' },
  ],
  'few-members': [
    'it needs all its members, of which it has SUBJECT',
    'for three members of which two are needed, have three hosts and run',
    { command: 'serfnode up' },
  ],
  quorum: [
    'no majority of the hosts would be left',
    'start a host, or run',
    { command: 'serfnode host add' },
  ],
  drained: ['the drain of SUBJECT', 'end it with', { command: 'serfnode host undrain SUBJECT' }],
  constraint: [
    'the constraint SUBJECT',
    'remove it, or use one that a second host meets (with host label)',
  ],
  architecture: ['an image or data only for SUBJECT', 'add another SUBJECT host'],
  capacity: [
    'too little unreserved memory or CPU on SUBJECT',
    'lower deploy.resources.reservations, or add a host',
  ],
  'fixed-address': [
    'a fixed address on SUBJECT',
    "remove ipv4_address and ipv6_address if its clients can use the service's name",
  ],
  'local-network': [
    'the network SUBJECT, which does not span hosts',
    `use a bridge network of the Compose file; or if other hosts have it too, ${BY_LABEL}`,
  ],
  'host-network': [
    'network_mode: host',
    `use ports instead; or if another host's network will do, ${BY_LABEL}`,
  ],
  socket: ['mount of the socket SUBJECT', `if that of another host will do, add :ro, ${BY_LABEL}`],
  'system-path': [
    "mount of the host's own SUBJECT",
    `do without it, or set deploy.mode: global if it watches its host; or if reading another host's will do, add :ro, ${BY_LABEL}`,
  ],
  device: ['a device', `if other hosts have it too, ${BY_LABEL}`],
  'mounted-image': ['a mount of type image', `if other hosts have that image too, ${BY_LABEL}`],
  'global-volume': [
    'a volume shared with a service of mode: global',
    'remove mode: global, or that mount',
  ],
  other: ['SUBJECT', 'see', { command: 'serfnode explain SERVICE' }],
} as const satisfies Record<string, RiskText>

export type RiskCode = keyof typeof RISK_TEXTS
