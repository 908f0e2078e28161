import type { ContainerInspect } from '../../drivers/docker/container-types.ts'

type Inspected = Pick<ContainerInspect, 'HostConfig' | 'Mounts'>

/** How root in this child could become root on its machine, such as `is privileged`. */
export const describeHostAccess = (
  { HostConfig: host, Mounts }: Inspected,
  node: Pick<Inspected, 'HostConfig'>,
): string | undefined => {
  // A socket can be written to also where it is mounted read-only, and a folder may hold one.
  const bind = Mounts.find(({ Type }) => Type === 'bind')
  if (host.Privileged) return 'is privileged'
  if (bind) return `mounts ${bind.Source} of its machine`
  if (node.HostConfig.NetworkMode === 'host') return 'is on the network of its machine'
  const extras = [host.CapAdd, host.Devices, host.DeviceCgroupRules, host.SecurityOpt]
  const hasExtras = extras.flat().some((each) => each && !HARMLESS_OPTION.test(`${each}`))
  // `systempaths=unconfined` leaves only this trace. It makes /proc/sys writable.
  const isUnconfined = host.ReadonlyPaths?.length === 0
  return hasExtras || isUnconfined ? 'has capabilities, devices or security options' : undefined
}

const HARMLESS_OPTION = /^no-new-privileges/
