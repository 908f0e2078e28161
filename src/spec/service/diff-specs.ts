import { isDeepStrictEqual } from 'node:util'
import { withoutSubnetPool } from './networking.ts'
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
  ports: [describePorts(spec), spec.host.PortBindings],
  networks: describeNetworks(spec),
  dns: spec.host.Dns,
  links: [spec.networking?.links ?? [], spec.networking?.external_links],
  ...Object.fromEntries(
    (spec.container.Env ?? []).map((variable) => [`$${variable.split('=')[0]}`, variable]),
  ),
})

/** In one form for both kinds of spec, so that leaving the legacy network changes no TCP port. */
const describePorts = ({ networking, ports }: ServiceSpec): unknown =>
  networking?.ports ?? ports.map((port) => ({ ...port, protocol: 'tcp' }))

const describeNetworks = ({ networking, networks, host }: ServiceSpec): unknown => [
  host.NetworkMode,
  networks,
  networking?.namespaces,
  networking?.attachments.map(withoutSubnetPool) ?? [],
]
