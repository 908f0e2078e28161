// A new copy is on one host at first. If that died, its services could start nowhere else.

import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pollUntil } from '../../lib/time.ts'
import { findStoredCopy } from '../../runtime/mounts/stored-copies.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'

const WAIT = { timeoutMs: 120_000, intervalMs: 500 }

type ExpectedCopy = { path: string; copy: string; hostIds: string[] }

/** The deployed copies that hosts fetch in order to take their services over. */
const listExpectedCopies = (
  services: readonly ServiceView[],
  specs: Specs,
  { hosts, replicas, custody }: PlacementView,
): ExpectedCopy[] =>
  services.flatMap(({ project, name, mounts = [] }) => {
    const spec = specs[name]
    const replica = replicas.find((each) => each.project === project && each.service === name)
    if (!spec || !replica || isJob(spec)) return []
    const { has_data, volumes } = spec.placement
    const hasStandby = (id: string) =>
      custody?.standbys.some(
        (each) => each.to === id && each.volumes.some((volume) => volumes.includes(volume)),
      )
    const successors = hosts.filter(
      ({ id, state }) => state === 'up' && (has_data ? hasStandby(id) : !(id in replica.unfit)),
    )
    return mounts.flatMap(({ path = '', copy, hosts: origins }) => {
      const hostIds = successors.flatMap(({ id }) => (origins.includes(id) ? [] : id))
      return copy && hostIds.length > 0 ? { path, copy, hostIds } : []
    })
  })

/** Waits until a second host has each of them, and warns of those for which that takes too long. */
export const awaitCopies = async (
  services: readonly ServiceView[],
  { specs, host }: { specs: Specs; host: HostClient },
  context: OperationContext,
  connectEngines = toHostEngines,
): Promise<void> => {
  const { err, signal } = context
  const cluster = await host.hosts()
  const [engines, progress] = [connectEngines(host, cluster), createProgress(err)]
  const isSafe = async ({ copy, hostIds }: ExpectedCopy): Promise<boolean> => {
    // A host that does not answer is no holder.
    const found = await Promise.all(
      engines.map(({ docker }) => findStoredCopy(docker, copy).catch(() => undefined)),
    )
    const holders = engines.flatMap(({ hostId = '' }, index) => (found[index] ? hostId : []))
    return holders.length > 1 || hostIds.every((id) => holders.includes(id))
  }
  const pending = listExpectedCopies(services, specs, cluster)
  const advance = async (): Promise<boolean> => {
    while (pending[0] && (await isSafe(pending[0]))) pending.shift()
    if (pending[0]) progress.update(`waiting until a second host has ${pending[0].path}`)
    return pending.length === 0
  }
  await pollUntil(advance, { ...WAIT, signal })
  progress.done()
  signal.throwIfAborted()
  if (pending[0])
    warn(
      err,
      `no second host has ${pending[0].path} yet, so its services cannot fail over; see: ${commandPrefix(context)} ps`,
    )
}
