import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { getTaskId, LABEL } from '../labels.ts'
import { REPLICA_NETWORK } from './replica-container.ts'

/** The node that runs services on this engine, and its address on a network with the node `self`. */
export const findHostNode = (
  containers: readonly ContainerSummary[],
  self: string,
): { id: string; address: string } | undefined => {
  const networksOf = (one: ContainerSummary | undefined) => one?.NetworkSettings.Networks ?? {}
  const own = networksOf(containers.find(({ Id }) => Id === self))
  const host = containers.find((one) => {
    const { [LABEL.image]: image, [LABEL.helper]: helper } = one.Labels
    const isNode =
      image !== undefined && helper === undefined && getTaskId(one.Labels) === undefined
    return isNode && one.Id !== self && networksOf(one)[REPLICA_NETWORK]?.IPAddress
  })
  const [address] = Object.entries(networksOf(host)).flatMap(([name, { IPAddress }]) =>
    name !== REPLICA_NETWORK && Object.hasOwn(own, name) ? IPAddress || [] : [],
  )
  return host && address !== undefined ? { id: host.Id, address } : undefined
}

const LINE = /^\d{1,3}(\.\d{1,3}){3}( [a-z0-9_-]+(\.[a-z0-9_-]+)*\.serf)+$/

/** What another node says of its services' names, without anything that is no such line. */
export const sanitizeServiceNames = (text: string): string =>
  text
    .split('\n')
    .filter((line) => LINE.test(line))
    .map((line) => `${line}\n`)
    .join('')
