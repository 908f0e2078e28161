// Which hosts visitors should be sent to, and when handlers hear of that.
import { isDeepStrictEqual } from 'node:util'
import type { EventSubject, ServiceEvent } from '../../events/bus/types.ts'
import { runsProxy } from '../../scheduler/ingress/proxies.ts'
import { isDown } from '../../scheduler/liveness.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { isRebootLabel } from '../../spec/settings/reboot-labels.ts'
import { UPGRADE_LABEL } from '../../spec/versions/upgrade-grace.ts'

/** `addresses` is by member name. Drained hosts count only if there is no other. */
const listServingHosts = (
  { state, liveness }: ClusterView,
  addresses: ReadonlyMap<string, string>,
  previous: readonly EventSubject[],
): EventSubject[] => {
  const serving = [...state.hosts].flatMap(([id, { name, member, isSyncing }]) => {
    const known = previous.find(({ host }) => host === name)
    const address = addresses.get(member) ?? known?.address
    // The record of a host that has just returned still has the proxy from before its power cut.
    const runs = liveness.get(id) === 'up' && !isSyncing ? runsProxy(state, id) : undefined
    if (isDown(liveness.get(id)) || !(runs ?? known)) return []
    const spec = state.hostSpecs.get(id)
    const labels = Object.fromEntries(
      Object.entries(spec?.labels ?? {}).filter(
        ([key]) => key !== UPGRADE_LABEL && !isRebootLabel(key),
      ),
    )
    return {
      isDrained: spec?.isDrained,
      subject: { id: name, host: name, ...(address && { address }), labels },
    }
  })
  const undrained = serving.filter(({ isDrained }) => !isDrained)
  return (undrained.length > 0 ? undrained : serving)
    .map(({ subject }) => subject)
    .sort((a, b) => (a.id < b.id ? -1 : 1))
}

/**
 * Returns a function from a view to `ingress-changed`, if it is due. The event has the whole list, so
 * it is repeated for a new `audience`: other handlers, or other hosts that run them.
 */
export const createIngressDiffer = () => {
  let last: { subjects: readonly EventSubject[]; audience?: unknown } = { subjects: [] }
  return (
    view: ClusterView,
    addresses: ReadonlyMap<string, string>,
    audience: unknown,
  ): ServiceEvent | undefined => {
    const subjects = listServingHosts(view, addresses, last.subjects)
    const next = subjects.length > 0 ? { subjects, audience } : { subjects }
    if (isDeepStrictEqual(next, last)) return undefined
    last = next
    return { type: 'ingress-changed', subjects }
  }
}
