import { isDeepStrictEqual } from 'node:util'
import type { ServiceSpec } from './service-spec.ts'

/** Names the main settings in which two versions differ. Values are left out: they may be secret. */
export const diffSpecs = (first: ServiceSpec, second: ServiceSpec): string[] => {
  const [a, b] = [comparedSettings(first), comparedSettings(second)]
  return Object.keys({ ...a, ...b }).filter((name) => !isDeepStrictEqual(a[name], b[name]))
}

const comparedSettings = (spec: ServiceSpec): Record<string, unknown> => ({
  image: spec.image_id,
  command: [spec.container.Entrypoint, spec.container.Cmd],
  volumes: [spec.host.Mounts, spec.host.Binds],
  'configs or secrets': spec.files,
  ports: spec.ports,
  ...Object.fromEntries(
    (spec.container.Env ?? []).map((variable) => [`$${variable.split('=')[0]}`, variable]),
  ),
})
