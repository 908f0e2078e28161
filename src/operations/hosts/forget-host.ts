import { requireHost } from '../../connect/nodes/find-host.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { REMOVAL_CAPABILITY } from '../../spec/service/capabilities.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { StreamingContext } from '../context.ts'
import type { Consent } from '../streams/confirm.ts'
import { describeHostData, describeRemoval } from './describe-host-data.ts'
import { followMoves, hostPath } from './follow-moves.ts'

/** Removes a host that will not come back. Resolves to the hosts that are too old to keep it out. */
export const forgetHost = async (
  name: string,
  consent: Consent,
  context: StreamingContext,
): Promise<string[]> => {
  const host = await requireHost(context)
  const placement = await host.hosts()
  const { hosts } = placement
  const lost = hosts.find(
    (candidate) => [candidate.id, candidate.name].includes(name) && !isHostReporting(candidate),
  )
  const data = lost ? describeHostData(placement, lost.id).join(', ') : ''
  if (lost) await consent(describeRemoval(placement, lost))
  await followMoves(host, hostPath(name), { forget: true }, context)
  if (data) context.err.line(printable(`gone with ${name}: ${data}`))
  return hosts
    .filter((other) => other !== lost && !other.capabilities?.includes(REMOVAL_CAPABILITY))
    .map((other) => other.name)
}
