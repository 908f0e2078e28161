import { count, flag, index, list, map, object, oneOf, text, time, to } from './common.ts'

const anything = { type: 'object' }

/** Services of Compose files, their hosts, and the store. */
export const projectSchemas = {
  ProjectService: object({
    project: text(),
    name: text(),
    image: text(),
    version: text('Changes when the containers have to be recreated.'),
    'previous?': object(
      { image: text(), version: text(), in_place: flag, differs: list(text()) },
      'What a rollback goes to.',
    ),
    state: oneOf('ready', 'starting', 'updating', 'stopping', 'stopped', 'failed'),
    wanted: { ...count, description: 'How many replicas there should be.' },
    ready: { ...count, description: 'How many replicas get connections.' },
    'trouble?': object(
      { version: text(), reason: text(), lines: list(text()) },
      'Why it failed, or why its last update was rolled back.',
    ),
    open_at: list(
      object({ port: count, at: text('Where the host has it: `8080`, `127.0.0.1:8080`.') }),
    ),
    needs: list(text('A service on which it depends.')),
    replicas: list(to('Child')),
  }),
  Projects: object({ index, services: list(to('ProjectService')) }),
  ProjectState: object(
    { services: list(to('ProjectService')), over: { ...flag, description: 'The last line.' } },
    'One line of NDJSON.',
  ),
  ProjectUp: object({
    services: { ...map(anything), description: 'As `serfnode up` makes them of a Compose file.' },
  }),
  Host: object({
    id: text(),
    name: text(),
    member: text('The id of its node.'),
    state: oneOf('up', 'starting', 'drained', 'missing', 'gone'),
    labels: map(text()),
    replicas: count,
    warnings: list(text()),
    fetching: list(text('An image that is on its way to it.')),
  }),
  Replica: object({
    project: text(),
    service: text(),
    number: count,
    ready: flag,
    moving: flag,
    'host?': text('The id of its host.'),
    'only?': text('Of a global service: the id of the host that it is for.'),
    'why?': text('Which rule put it there.'),
    'since?': time,
    'stuck?': text('Why it runs nowhere, or cannot leave its host.'),
    unfit: map(text('Why the host with this id cannot have it.')),
    'status?': to('Child'),
  }),
  Hosts: object({
    index,
    self: text('The id of this host.'),
    hosts: list(to('Host')),
    replicas: list(to('Replica')),
    notices: list(object({ text: text(), time })),
  }),
  HostOrder: object({
    'drained?': flag,
    'labels?': map(text('An empty one is removed.')),
    'forget?': flag,
  }),
  Kv: object({
    index,
    items: list(
      object({ key: text(), value: text(), epoch: count, by: text('The node that wrote it.') }),
    ),
  }),
  KvPut: object({
    key: text(),
    value: { type: ['string', 'null'], description: 'Null removes the key.' },
  }),
  Moments: object({
    index,
    moments: list(
      object({
        time,
        level: oneOf('down', 'warn', 'busy', 'ok', 'off'),
        text: text(),
        about: list(text()),
      }),
    ),
  }),
  Usage: object({
    usage: map(
      list(
        object(
          { at: count, cpu: { type: 'number' }, memory: count, connections: count },
          'One minute: its start in Unix ms, percent of a core, bytes, and new connections through the forwarder.',
        ),
      ),
    ),
  }),
  ProjectRollback: object({
    service: text(),
    'version?': text('It is refused if it would go to another version.'),
  }),
  ProjectScale: object({ replicas: map(count) }),
}
