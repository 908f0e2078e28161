import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import {
  DEFAULT_PLACEMENT,
  type PlacementSpec,
  type ServiceSpec,
} from '../../../src/spec/service/service-spec.ts'

/** A service with an image alone; `changes` are on top. */
export const spec = (changes: Partial<ServiceSpec> = {}): ServiceSpec => ({
  version: 'aaaaaaaa',
  replicas: 1,
  image: 'app',
  image_id: 'sha256:1',

  container: { Image: 'app' },
  host: {},
  image_mark: 'mark',
  placement: DEFAULT_PLACEMENT,
  files: [],
  listens: [80],
  exposes: [],
  has_udp: false,

  ports: [],
  networks: [],
  aliases: [],
  needs: [],
  restart: { policy: 'always' },
  in_place: false,
  ...changes,
})

export const placed = (
  placement: Partial<PlacementSpec>,
  changes: Partial<ServiceSpec> = {},
): ServiceSpec => spec({ ...changes, placement: { ...DEFAULT_PLACEMENT, ...placement } })

/** A container that runs, of the replica `child` in this version. */
export const container = (
  child: string,
  version = 'aaaaaaaa',
  changes: Partial<ObservedContainer> = {},
): ObservedContainer => ({
  id: `${child}@${version}`,
  name: child.replaceAll('/', '-'),
  child,
  spec: version,
  status: 'running',
  createdAt: 1,
  startedAt: 2,
  finishedAt: 0,
  exitCode: 0,
  oom: false,
  labels: {},
  mounts: [],
  borrowed: [],
  own: [],
  ...changes,
})
