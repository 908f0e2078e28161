import type { HostConfig } from '../../../drivers/docker/container-types.ts'
import type { ServicePort } from '../../service/service-spec.ts'
import type { ComposePort } from '../model.ts'

export const toPortBindings = (
  ports: readonly ComposePort[],
): NonNullable<HostConfig['PortBindings']> => {
  const bindings: Record<string, { HostIp?: string; HostPort?: string }[]> = {}
  for (const { target, protocol, published = '', host_ip } of ports) {
    const key = `${target}/${protocol}`
    const binding = { HostPort: published, ...(host_ip && { HostIp: host_ip }) }
    bindings[key] = [...(bindings[key] ?? []), binding]
  }
  return bindings
}

export const toServicePort = ({
  target,
  published,
  host_ip,
}: {
  target: number
  published?: string | undefined
  host_ip?: string | undefined
}): ServicePort => ({
  target,
  ...(published !== undefined && { published }),
  ...(host_ip !== undefined && { address: host_ip }),
})

/** The numbers of those that are TCP ports, among names such as `80/tcp`. */
export const tcpPorts = (names: readonly string[]): number[] =>
  names.flatMap((port) => Number(/^(\d+)\/tcp$/.exec(port)?.[1]) || [])
