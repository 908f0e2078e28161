import { count, flag, index, list, map, object, oneOf, text, time, to } from './common.ts'

const stale = { ...flag, description: 'Serf does not answer. This is the last known state.' }
const ports = {
  ...map(list(text())),
  description:
    'Each container port with the ports at which it can be reached: `{"80/tcp": ["80"]}`.',
}
const timestamp = text("The start of the node's container in unix seconds.")

const childFields = {
  name: text(),
  container: text('The name of its container.'),
  image: text(),
  state: oneOf(
    'waiting',
    'pulling',
    'starting',
    'running',
    'paused',
    'backoff',
    'stopping',
    'stopped',
    'done',
    'failed',
  ),
  since: { ...time, description: 'When the child entered this state.' },
  restarts: { ...count, description: 'Restarts by this agent.' },
  'last_reason?': text('Why the child last ended, could not start, or was restarted.'),
  'last_lines?': { ...list(text()), description: 'What the child wrote last before it failed.' },
  'health?': object(
    {
      status: oneOf('starting', 'healthy', 'unhealthy'),
      since: time,
      'output?': text('What the health check that failed last has printed.'),
    },
    'Absent if the child does not run or has no health check.',
  ),
  'next_try?': time,
  'waiting_for?': list(text()),
  warnings: list(text()),
}

/** Members, services, the node and its children. */
export const nodeSchemas = {
  Member: object({
    id: text("Serf's member name."),
    name: text('The name shown to people.'),
    role: text(),
    addr: text(),
    port: count,
    status: oneOf('alive', 'leaving', 'left', 'failed', 'none'),
    tags: map(text()),
    'refused?': text('The field that is not valid. The service of this member is not used.'),
  }),
  Members: object({
    index,
    stale,
    self: text('The id of this node.'),
    members: list(to('Member')),
  }),
  Service: object({
    id: text('The member name.'),
    name: text(),
    role: text(),
    ports,
    serf_ip: text(),
    serf_port: text(),
    service_ip: text(),
    service_port: text(),
    timestamp,
  }),
  Services: object({ index, stale, services: list(to('Service')) }),
  Leaders: object({
    index,
    stale,
    leaders: list(
      object({
        role: text(),
        id: text('The member name.'),
        name: text(),
        service_ip: text(),
        ports,
        'epoch?': {
          ...count,
          description:
            'The epoch of the leadership claim; it grows with each claim. Absent if no node has claimed to lead.',
        },
      }),
    ),
  }),
  Lead: object({ role: text(), epoch: count }),
  Names: object({
    names: list(
      object({
        name: text('A role, or `all.` and a role.'),
        ip: text('The address that the name has in the hosts file of this node.'),
        forwarded: {
          ...flag,
          description:
            "The address is that of this node's own forwarder, which leads to the members.",
        },
        members: { ...list(text()), description: 'The member names of those who answer.' },
      }),
    ),
  }),
  Child: object(childFields),
  Children: object({ index, children: list(to('Child')) }),
  Partition: object({
    split: { ...flag, description: 'Members are missing.' },
    isolated: { ...flag, description: 'The node itself is cut off from the cluster.' },
    seen: { ...count, description: 'Members that the node sees, including itself.' },
    known: count,
    missing: list(
      object({
        id: text('The member name.'),
        name: text(),
        role: text(),
        state: oneOf('cut or dead', 'no gossip', 'not reached'),
        since: { ...time, description: 'When the member was last seen.' },
      }),
    ),
  }),
  Node: object({
    index,
    id: text(),
    name: text(),
    role: text(),
    'address?': text(
      'The address that `NAME.node.serf` has in this node, also while the service is hidden. Older nodes do not send it.',
    ),
    cluster: text(),
    version: text(),
    reach: {
      ...oneOf('engine', 'hosts'),
      description:
        'From where the node can be reached: only from its own Docker engine, or from every host of the cluster.',
    },
    'needs?': list(text('A role that its children need or want.')),
    'relay?': text(
      'The container that publishes the ports that the node has not published itself.',
    ),
    phase: oneOf('waiting', 'joining', 'up', 'drained', 'stopping'),
    ports,
    serf_ip: text(),
    serf_port: text(),
    'service_ip?': text('The address of the service. Absent if the service is hidden.'),
    service_port: text(),
    timestamp,
    'peer_port?': text('The port of the peer channel, as other nodes reach it.'),
    'epoch?': text('The epoch of the gossip key. Absent if it is 0.'),
    warnings: list(text()),
    'partition?': to('Partition'),
    children: list(to('Child')),
  }),
  LogLine: {
    description: 'One line of NDJSON. If reading fails in between, the last line has `error`.',
    oneOf: [
      object({ time, stream: oneOf('stdout', 'stderr'), line: text() }),
      object({ error: to('Problem') }),
    ],
  },
  Channels: object({
    channels: list(
      object({
        id: text('The member name.'),
        name: text(),
        channel: {
          ...oneOf('ok', 'unreachable', 'none', 'unknown'),
          description:
            '`none`: the member has no such channel, for example because it is a plain Serf agent.',
        },
      }),
    ),
  }),
  Keys: object({
    epoch: { ...count, description: 'The epoch in use.' },
    epochs: { ...list(count), description: 'All epochs whose keys this node has.' },
    members: { ...count, description: 'Live members, including this one.' },
    kept_for: {
      ...list(text()),
      description: 'Members that are away. Older keys are kept for them.',
    },
  }),
  Health: object({ status: oneOf('ok') }),
  Problem: object(
    {
      type: text('`urn:serfnode:problem:<code>`'),
      title: text(),
      status: count,
      detail: text(),
      code: text('A fixed code for programs.'),
    },
    'RFC 9457.',
  ),
}
