// Records as release 1.0.0 stores and replicates them. Hosts of that release share the table with
// current ones, so these fixtures must not change.

const storedSpec = (version: string) => ({
  version,
  replicas: 2,
  image: 'app',
  image_id: 'sha256:1',
  image_mark: 'mark',
  placement: {
    is_global: false,
    is_once: true,
    constraints: [{ key: 'node.labels.disk', is: true, value: 'ssd' }],
    most_per_host: 1,
    memory: 0,
    cpus: 0.5,
    volumes: ['shop_data'],
    has_data: true,
    has_folder: false,
    of_home: ['path /srv/conf'],
  },
  container: { Image: 'app' },
  host: {},
  files: [],
  listens: [80],
  exposes: [],
  has_udp: false,
  ports: [{ target: 80, published: '8080' }],
  networks: [],
  aliases: [],
  needs: [{ service: 'db', condition: 'service_healthy' }],
  restart: { policy: 'always' },
  in_place: true,
})

export const FAILURE = { version: 'dddddddd', reason: 'exited with code 1', lines: ['no password'] }

export const SERVICE = {
  spec: storedSpec('cccccccc'),
  home: 'h1',
  inFile: 3,
  isProven: false,
  before: storedSpec('bbbbbbbb'),
  homeBefore: 'h2',
  previous: { spec: storedSpec('aaaaaaaa'), home: 'h3' },
  isBack: true,
  refused: FAILURE,
  isGoing: false,
  wishes: { h1: 2, h2: 1 },
}

export const REPORT = {
  version: 'cccccccc',
  hasRun: true,
  isReady: true,
  status: {
    name: 'shop/web.1',
    container: 'shop-web-1',
    image: 'app',
    state: 'running',
    since: '2027-01-15T08:00:00.000Z',
    restarts: 0,
    warnings: [],
  },
  serves: 'ready',
  trouble: FAILURE,
}

export const CLAIM = { phase: 'held', born: 1_800_000_000_000, why: 'its data is there', wish: 3 }

export const HOST = {
  name: 'h1',
  member: 'host-76c618.3fa9c1',
  arch: 'amd64',
  memory: 1e9,
  cpus: 2,
  forwarder: 7840,
  engineLabels: { zone: 'a' },
  data: ['shop_data'],
  fetching: [],
  ports: { shop: { of: 'abc123', trouble: 'port 8080 is in use' } },
  isWaking: false,
  used: { shop_data: 1_800_000_000_000 },
  claims: {
    'shop/web/1': { ...CLAIM, copy: REPORT },
    'shop/web/2': { ...CLAIM, phase: 'new' },
    'shop/web/3': { ...CLAIM, phase: 'asleep' },
    'shop/web/4': { ...CLAIM, phase: 'going' },
  },
}

export const HOST_SPEC = { isDrained: true, labels: { disk: 'ssd' }, forgotten: 5 }
export const MOVE = { born: 7, to: 'h2' }
export const NOTICE = { text: 'a replica of shop/web ran twice', at: 1_800_000_000_000 }
