import { requireHost } from '../../connect/nodes/find-host.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { REMOVAL_CAPABILITY } from '../../spec/service/capabilities.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import { replicaName } from '../../views/text/replica-labels.ts'
import type { StreamingContext } from '../context.ts'
import type { Consent } from '../streams/confirm.ts'
import { describeHostData } from './describe-host-data.ts'
import { followMoves, hostPath } from './follow-moves.ts'

/** Removes a host that will not come back. Resolves to the hosts that are too old to keep it out. */
export const forgetHost = async (
  name: string,
  consent: Consent,
  context: StreamingContext,
): Promise<string[]> => {
  const host = await requireHost(context)
  const placement = await host.hosts()
  const { hosts, replicas, custody } = placement
  const lost = hosts.find(
    (candidate) => [candidate.id, candidate.name].includes(name) && !isHostReporting(candidate),
  )
  const hosted = replicas.filter((replica) => replica.host === lost?.id)
  const waiting = hosted.filter((replica) => replica.stuck).map(replicaName)
  // A stopped replica, or one whose host has only just become unreachable, may have data and not
  // wait.
  const affected = waiting.join(', ') || (hosted.length > 0 && `services with data on ${name}`)
  const data = lost ? describeHostData(placement, lost.id).join(', ') : ''
  const consequence = [
    affected ? `${affected} will start elsewhere with empty volumes` : `${name} will be removed`,
    ...(data ? [`with ${name} go: ${data}`] : []),
    ...(affected || data ? [] : ['no service waits for its data']),
    ...(custody?.standbys ?? []).flatMap(({ from, copy, services }) =>
      from === lost?.id && copy
        ? `to use the standby copy instead, first run: serfnode promote ${services[0]}`
        : [],
    ),
    ...(lost?.warnings ?? []).map((warning) => `note that ${warning}`),
  ].join('; ')
  if (lost) await consent(consequence)
  await followMoves(host, hostPath(name), { forget: true }, context)
  if (data) context.err.line(printable(`gone with ${name}: ${data}`))
  return hosts
    .filter((other) => other !== lost && !other.capabilities?.includes(REMOVAL_CAPABILITY))
    .map((other) => other.name)
}
