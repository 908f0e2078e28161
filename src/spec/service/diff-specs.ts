import { isDeepStrictEqual } from 'node:util'
import type { ServiceSpec } from './service-spec.ts'

const partsOf = ({
  image_id,
  container,
  host,
  files,
  ports,
}: ServiceSpec): Record<string, unknown> => ({
  image: image_id,
  command: [container.Entrypoint, container.Cmd],
  volumes: [host.Mounts, host.Binds],
  'configs or secrets': files,
  ports,
  ...Object.fromEntries((container.Env ?? []).map((one) => [`$${one.split('=')[0]}`, one])),
})

/** The main things in which two versions differ, without their values, which may be secret. */
export const diffSpecs = (one: ServiceSpec, other: ServiceSpec): string[] => {
  const [a, b] = [partsOf(one), partsOf(other)]
  return Object.keys({ ...a, ...b }).filter((part) => !isDeepStrictEqual(a[part], b[part]))
}
