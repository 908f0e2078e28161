// The settings of `host set`, and how far each host has come with them.
import type { ApiBody } from '../api/schema/components.ts'
import type { Table } from '../cluster/store/table.ts'
import {
  type HostSettingsStatus,
  readHostSettings,
  toSettingsStatuses,
} from '../scheduler/host-settings.ts'
import { isImageCleanupOn } from '../scheduler/images/image-cleanup.ts'
import { describeFloating, findFloatingClaim } from '../scheduler/ingress/floating-address.ts'
import { findCertificatesEnd } from '../scheduler/ingress/kept-certificates.ts'
import { type HostProxy, listProxies } from '../scheduler/ingress/proxies.ts'
import { readIngressTexts } from '../scheduler/ingress/settings.ts'
import type { ClusterView } from '../scheduler/view.ts'

export const toSettingsView = (table: Table, view: ClusterView): ApiBody<'HostSettings'> => {
  const ofNodes = readHostSettings(table)
  const proxies = listProxies(table, view).sort((a, b) => (a.name < b.name ? -1 : 1))
  const certificates_until = findCertificatesEnd(table)
  const floating = describeFloating(table, view)

  const toFloatingStatus = ({ host, name, state }: HostProxy): HostSettingsStatus => {
    if (state === 'unreachable') return { name, state, problems: [] }
    const own = floating?.hosts.find((each) => each.host === host)
    const isSettled = floating ? own?.isKnown : !findFloatingClaim(view.state, host)
    return {
      name,
      state: isSettled ? 'applied' : 'pending',
      problems: own?.problem ? [own.problem] : [],
    }
  }

  return {
    settings: {
      ...ofNodes,
      ...readIngressTexts(table),
      ...(!isImageCleanupOn(table) && { image_cleanup: 'off' }),
    },
    hosts: toSettingsStatuses(view, ofNodes),
    ...(certificates_until && { certificates_until }),
    ...(proxies.length > 0 && {
      ingress: {
        hosts: proxies.map(toProxyStatus),
        floating_hosts: proxies.map(toFloatingStatus),
        floating_holders: floating?.holders ?? [],
      },
    }),
  }
}

/** As for a node's settings, `applied` with a problem means that the host has tried. */
const toProxyStatus = ({ name, state, problem }: HostProxy): HostSettingsStatus => {
  if (state === 'failed')
    return { name, state: 'applied', problems: [`its proxy fails: ${problem}`] }
  if (state === 'outdated' || state === 'starting') return { name, state: 'pending', problems: [] }
  return { name, state: state === 'current' ? 'applied' : state, problems: [] }
}
