import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { HostConfigSettings } from '../../spec/types.ts'

/** The names that the children's settings give an address, with that of the host in place of `host-gateway`. */
export const extraHosts = (
  children: readonly Pick<HostConfigSettings, 'extra_hosts'>[],
  node: Pick<ContainerInspect, 'NetworkSettings'> | undefined,
): { name: string; ip: string }[] => {
  const networks = Object.values(node?.NetworkSettings.Networks ?? {})
  // On the host's own network there is no gateway to it.
  const host = networks.find(({ Gateway }) => Gateway)?.Gateway ?? '127.0.0.1'
  return children
    .flatMap(({ extra_hosts = [] }) => extra_hosts)
    .map(({ name, ip }) => ({ name, ip: ip === 'host-gateway' ? host : ip }))
}
