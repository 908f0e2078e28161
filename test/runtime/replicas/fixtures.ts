import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import {
  DEFAULT_PLACEMENT,
  type PlacementSpec,
  type ServiceSpec,
} from '../../../src/spec/service/service-spec.ts'

/** A service that has only an image, with `changes` applied. */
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

/** A running container of the replica `taskId` in this version. */
export const container = (
  taskId: string,
  version = 'aaaaaaaa',
  changes: Partial<ObservedContainer> = {},
): ObservedContainer => ({
  id: `${taskId}@${version}`,
  name: taskId.replaceAll('/', '-'),
  taskId,
  specHash: version,
  status: 'running',
  createdAt: 1,
  startedAt: 2,
  finishedAt: 0,
  exitCode: 0,
  oom: false,
  labels: {},
  mounts: [],
  borrowedVolumes: [],
  ownedVolumes: [],
  ...changes,
})
