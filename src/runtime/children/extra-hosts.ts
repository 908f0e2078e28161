import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { ChildSettings } from '../../spec/types.ts'

/** The `extra_hosts` of all children, with `host-gateway` replaced by the host's address. */
export const extraHosts = (
  children: readonly Pick<ChildSettings, 'extra_hosts'>[],
  node: Pick<ContainerInspect, 'NetworkSettings'> | undefined,
): { name: string; ip: string }[] => {
  const networks = Object.values(node?.NetworkSettings.Networks ?? {})
  // On the host network there is no gateway to the host.
  const host = networks.find(({ Gateway }) => Gateway)?.Gateway ?? '127.0.0.1'
  return children
    .flatMap(({ extra_hosts = [] }) => extra_hosts)
    .map(({ name, ip }) => ({ name, ip: ip === 'host-gateway' ? host : ip }))
}
