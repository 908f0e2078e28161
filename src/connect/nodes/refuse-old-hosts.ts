import type { ContainerInspect } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'
import { describeOldHosts, isBelowFloor } from '../../spec/versions/version-floor.ts'
import type { HostView } from '../../views/placement-view.ts'

export class OldHostError extends CommandError {}

/** Throws OldHostError if one of the hosts is below the floor, and has not left. */
export const refuseOldHosts = (
  hosts: readonly (Pick<HostView, 'name'> & Partial<HostView>)[],
  addresses?: readonly string[],
): void => {
  const old = hosts.filter(({ version, left }) => !left && isBelowFloor(version))
  if (old.length === 0) return
  const { text, steps = [] } = describeOldHosts(
    old.map(({ name }) => name),
    addresses,
  )
  const removals = old
    .filter(({ state }) => state === 'gone')
    .map(({ name }) => ({
      text: `or if ${name} is gone for good, give up its data`,
      command: `serfnode host rm ${name}`,
    }))
  throw new OldHostError('conflict', text, { hint: [...steps, ...removals].map((step) => [step]) })
}

export const isOldNode = ({ Config }: ContainerInspect): boolean =>
  isBelowFloor(Config.Labels[LABEL.image])

/** For a host's node, before it is asked or started. */
export const refuseOldNode = (node: ContainerInspect | undefined): void => {
  if (node && isOldNode(node)) refuseOldHosts([{ name: 'this host' }])
}
