import type { ChildSettings } from '../../spec/types.ts'
import type { LocalImageNames } from '../images/find-image.ts'
import { PORT_PUBLISHER } from './published-ports.ts'
import type { Replica } from './rollout.ts'

/** As with Compose, where nothing says when an unhealthy container is to be started again. */
const UNHEALTHY = { after: 60_000, times: 3 }

/** A replica as the supervision of children takes it. */
export const childOfReplica = (
  { id, service, spec, as }: Replica,
  images: LocalImageNames,
): ChildSettings => ({
  name: id,
  image: images.get(spec.version) ?? spec.image,
  pull: 'never',
  // What is about to go is not started again.
  restart: as === 'drain' ? { policy: 'no' } : spec.restart,
  restart_unhealthy: service === PORT_PUBLISHER ? { ...UNHEALTHY, times: 0 } : UNHEALTHY,
  depends_on: [],
  environment: {},
  volumes: [],
  volumes_from: [],
  privileged: false,
  cap_add: [],
  cap_drop: [],
  links: [],
  needs: [],
  wants: [],
  ports: [],
  expose: [],
  tmpfs: {},
  labels: {},
  files: [],
  templates: [],
  read_only: false,
  init: false,
})
