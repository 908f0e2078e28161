import type { Member } from '../../api/client/api-types.ts'
import type { HostView, PlacementView } from '../../scheduler/placement-view.ts'
import { describeCapability, requiredCapabilities } from '../../spec/service/capabilities.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { CliError } from '../cli-error.ts'
import type { HostClient } from './host-client.ts'

type Specs = Readonly<Record<string, ServiceSpec>>

type MissingCapability = { service: string; capability: string; host: HostView }

/** Throws CliError `conflict` if a host is too old for one of the services. */
export const checkCapabilities = async (
  client: HostClient,
  project: string,
  specs: Specs,
): Promise<void> => {
  if (Object.values(specs).every((spec) => requiredCapabilities(spec).length === 0)) return
  const missing = findMissingCapabilities(await client.hosts(), project, specs)
  if (missing.length === 0) return
  const { members } = await client.get<{ members: readonly Member[] }>('/v1/members')
  const lines = missing.map(
    ({ service, capability, host }) =>
      `${service} uses ${describeCapability(capability)}, but the Serfnode on ${host.name} is too old for that`,
  )
  const hints = [...new Set(missing.map(({ host }) => host))].map((host) =>
    describeUpdate(host, members),
  )
  throw new CliError('conflict', lines.join('\n'), { hint: hints.join('; ') })
}

/** A host that is gone matters only for a replica that it would resume when it returns. */
export const findMissingCapabilities = (
  { hosts, replicas }: Pick<PlacementView, 'hosts' | 'replicas'>,
  project: string,
  specs: Specs,
): MissingCapability[] =>
  Object.entries(specs).flatMap(([service, spec]) => {
    const hasReplica = ({ id }: HostView): boolean =>
      replicas.some(
        (replica) =>
          replica.project === project && replica.service === service && replica.host === id,
      )
    return hosts
      .filter((host) => host.state !== 'gone' || hasReplica(host))
      .flatMap((host) =>
        requiredCapabilities(spec)
          .filter((capability) => !host.capabilities?.includes(capability))
          .map((capability) => ({ service, capability, host })),
      )
  })

const describeUpdate = ({ name, member, state }: HostView, members: readonly Member[]): string => {
  const address = members.find(({ id }) => id === member)?.addr ?? name
  const update = `update ${name} with: serfnode host add ${address}`
  return state === 'gone' ? `${update}, or forget it with: serfnode host rm ${name}` : update
}
