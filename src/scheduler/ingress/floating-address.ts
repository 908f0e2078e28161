// What the nodes know of the floating address. They do not decide who holds it: the scripts of the
// service `floating` do, by ARP.
import type { Table } from '../../cluster/store/table.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { quorumMargin } from '../liveness.ts'
import { getRecord } from '../records/define-record.ts'
import { floatingReportCodec } from '../records/kinds.ts'
import type { Claim, ClusterState } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { runsProxy } from './proxies.ts'
import { readIngressSettings } from './settings.ts'

export const FLOATING_SCRIPT = '/usr/lib/serfnode/floating-address'

export const FLOATING_SERVICE = 'floating'

export const findFloatingClaim = ({ hosts }: ClusterState, id: string): Claim | undefined =>
  hosts.get(id)?.claims[`${INGRESS_PROJECT}/${FLOATING_SERVICE}/1`]

/** What a node tells its script. An unfit host holds the address only if no other does. */
export const judgeStanding = ({
  self,
  state,
  liveness,
}: ClusterView): 'fit' | 'unfit' | 'alone' => {
  if ([...liveness].every(([id, host]) => id === self || host === 'left')) return 'alone'
  // The port of a host without a proxy leads to another host's, which hides the visitor's address.
  const lacksProxy = runsProxy(state, self) === false
  const isDrained = state.hostSpecs.get(self)?.isDrained
  return isDrained || lacksProxy || quorumMargin(liveness) < 0 ? 'unfit' : 'fit'
}

/** `isKnown`: the host holds the address, sees who does, or has a problem. */
type FloatingHost = { host: string; name: string; isKnown: boolean; problem?: string }

type FloatingStatus = { address: string; holders: string[]; hosts: FloatingHost[] }

/** Undefined without the setting. `hosts` are those that are up and have the service. */
export const describeFloating = (
  table: Pick<Table, 'get'>,
  { state, liveness }: ClusterView,
): FloatingStatus | undefined => {
  const address = readIngressSettings(table).floatingAddress
  if (address === undefined) return undefined
  const all = [...state.hosts].flatMap(([host, { name }]) => {
    const [claim, stored] = [
      findFloatingClaim(state, host),
      getRecord(table, floatingReportCodec, host),
    ]
    const report = stored?.address === address ? stored : undefined
    return claim ? { host, name, report, trouble: claim.report?.trouble?.reason } : []
  })
  const live = all.filter(({ host }) => liveness.get(host) === 'up')
  // A holder whose node is stopped cannot report, but the others see its MAC address.
  const holders = all.filter(({ host, report }) =>
    liveness.get(host) === 'up'
      ? report?.state === 'holding'
      : report && live.some((each) => each.report?.other === report.mac),
  )
  const isForeign = (mac: string): boolean =>
    live.every(({ report }) => report) && !all.some(({ report }) => report?.mac === mac)
  const hosts = live.map(({ host, name, report, trouble }): FloatingHost => {
    const cause =
      report?.other && isForeign(report.other)
        ? `the machine ${report.other} has it; choose an unused address`
        : report
          ? CAUSES.get(report.state)
          : trouble
    if (cause) return { host, name, isKnown: true, problem: `cannot hold ${address}: ${cause}` }
    const isTaken = holders.length > 0 || all.some((each) => each.report?.state === 'reserved')
    return { host, name, isKnown: report !== undefined && isTaken }
  })
  return { address, holders: holders.map(({ name }) => name).sort(), hosts }
}

/** By the state that the script reports. */
const CAUSES = new Map([
  ['no-lan', 'the host is not on that LAN; if it should be, choose an address of its subnet'],
  ['reserved', "it is the host's own, or a broadcast address; choose an unused address"],
  ['no-proxy', 'the proxy does not answer; see its state in the list of URLs'],
  ['failed', `see why on that host: docker logs ${INGRESS_PROJECT}-${FLOATING_SERVICE}-1`],
])
