/** One table of figures.md: its scenarios, and what a reader needs to know about it. */
export type FigureSection = {
  title: string
  scenarios: readonly string[]
  about?: string
  /** Another page has its figures, so the table has only those with a target. */
  onlyTargets?: true
}

export const SECTIONS: readonly FigureSection[] = [
  {
    title: 'An idle node',
    scenarios: ['idle', 'idle-host'],
    about:
      "Memory is what the kernel charges to the container, without cache. RSS also has the programs' files, and counts shared memory once per process; PSS divides it among the processes. CPU is in percent of one core.",
  },
  { title: 'The image', scenarios: ['image'], about: 'All nodes on a host share the image.' },
  { title: 'Starting and stopping nodes', scenarios: ['start', 'join', 'stop'] },
  {
    title: 'Process failures',
    scenarios: ['child', 'health', 'agent', 'serf'],
    about:
      'A child is one of your containers. The agent and Serf are the two processes that keep a node in the cluster.',
  },
  {
    title: 'Host failures and partitions',
    scenarios: ['host-killed', 'cuts', 'forgotten'],
    about:
      'A partition counts as healed when every node lists all others again. [Failures](../docs/reference/failures.md) explains how nodes detect both.',
  },
  { title: 'Packet loss and address changes', scenarios: ['loss', 'false-failovers', 'address'] },
  {
    title: 'Large clusters',
    scenarios: ['many', 'crowd'],
    about:
      'With 200 and 1,000 members, one real node reads its member list from a fake Serf. The 50 nodes are real.',
  },
  {
    title: 'Names in DNS and in the hosts file',
    scenarios: ['dns', 'reads'],
    about:
      'The reads check that no program sees a partly written hosts file while the agent rewrites it.',
  },
  {
    title: 'Events, handlers and queries',
    scenarios: ['events', 'bursts', 'query'],
    about:
      'A [handler module](../docs/nodes/handlers.md) stays loaded, whereas bare Serf starts a process for each event.',
  },
  {
    title: 'The HTTP API',
    scenarios: ['http', 'consul', 'tombstones'],
    about: 'A watcher is a client that waits for changes to the member list.',
  },
  {
    title: 'Compose services on one host',
    scenarios: ['services', 'down', 'dead-first-host', 'node-list'],
    about:
      '[`serfnode up`](../docs/deploy/compose-file.md) and Docker Compose start the same file on one host. The command runs from the files of its package.',
  },
  {
    title: 'Commands on a host',
    scenarios: ['commands'],
    about:
      'Each command is timed as a whole, on a small project and on one ten times as large. Where Compose has no such command, the peer is the nearest plain one.',
  },
  {
    title: 'Commands from a laptop',
    scenarios: ['laptop'],
    about:
      'The same commands over ssh, with round trips of 50 ms. Their peer runs on the host, through one login of ssh.',
  },
  {
    title: 'Compose networks',
    scenarios: ['networks'],
    about:
      'Both ends of each transfer, and both ends of the tunnel, share the CPUs of one machine. Its kernel has no WireGuard, so the tunnel is `wireguard-go`.',
  },
  {
    title: 'Compose services on several hosts',
    scenarios: [
      'takeover',
      'takeover-two',
      'planned-work',
      'image-update',
      'host-cost',
      'hundred-hosts',
      'growth',
    ],
    about:
      'Docker Swarm runs the same file as [Serfnode](../docs/operate/servers.md) in a second lab, with its default timeouts and `endpoint_mode: dnsrr`. All hosts share the CPUs of one machine.',
  },
  {
    title: 'A slow link',
    scenarios: ['slow-uplink', 'visitor-upload'],
    about:
      'The link of the laptop or visitor has round trips of 50 ms and a limited rate. The servers reach each other without either.',
  },
  {
    title: 'Faults under a running app',
    scenarios: ['faults'],
    about:
      '[Failures](../docs/reference/failures.md#faults-and-their-times) has the times of every fault.',
    onlyTargets: true,
  },
  {
    title: 'HTTPS by host name',
    scenarios: ['ingress'],
    about:
      'Three hosts serve a site, and a fourth visits it. All share the CPUs of one machine, so their proxies also compete when they load a new route.',
  },
  { title: 'Alerts and autoscaling', scenarios: ['alerts', 'autoscaling'] },
  {
    title: 'Moves and standby copies',
    scenarios: ['data', 'data-files', 'data-scattered', 'data-unchanged'],
    about:
      'PostgreSQL has 1 GB of tables and indexes, and gets two rows a second in a small table. With scattered writes, `pgbench` also updates 200 random rows a second. Of the small files, up to 50 a second are replaced by new ones. Both hosts share the CPUs and the disk of one machine, and their link has no limit.',
  },
  {
    title: 'Off-site backups',
    scenarios: ['backup', 'backup-files', 'restore'],
    about:
      'One host stores its backups in MinIO, on a second host of the same machine: a volume of random bytes, or a single PostgreSQL with the tables of `pgbench`.',
  },
  {
    title: 'Replicated databases',
    scenarios: ['postgres', 'mariadb', 'postgres-commits', 'postgres-recovery'],
    about:
      'Each [recipe](../docs/data/replicated-databases.md) runs on three hosts that share the CPUs of one machine. A plain client on each host writes up to ten rows a second through `db`. After each event, the database must have every acknowledged row.',
  },
  {
    title: 'Replicated volumes',
    scenarios: ['replicated-volume'],
    about:
      'A [replicated volume](../docs/data/replicated-volumes.md) on three hosts that share the CPUs and the disk of one machine. Their tunnel runs in user space.',
  },
  {
    title: 'Traffic between nodes on different hosts',
    scenarios: ['relay', 'shared'],
    about:
      'The [proxy](../docs/reference/discovery.md#ports-across-hosts) carries encrypted connections to ports that no host publishes. The [relay](../docs/reference/addresses-and-ports.md#the-relay) publishes the ports of a node that is already running. Both are compared with a port that Docker publishes. `all.ROLE` balances connections over all members of a role.',
  },
  {
    title: 'The dashboard',
    scenarios: ['page'],
    about:
      '`serfnode open` shows the [dashboard](../docs/operate/dashboard.md). At 60 frames a second, a frame takes 17 ms.',
  },
  { title: 'Rotating the gossip key', scenarios: ['keys'] },
  {
    title: 'Deploying with Ansible',
    scenarios: ['deploy'],
    about: '[One command](../docs/nodes/ansible.md) deploys three hosts.',
  },
]
