import { hostDisplayState } from '../../cluster/catalog/display-state.ts'
import { groupBy } from '../../lib/group-by.ts'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import type { ClusterData } from '../cluster-data.ts'
import type { DashboardItem } from '../protocol.ts'
import { isOut } from './impact.ts'

type Items = ReadonlyMap<string, DashboardItem>

/** The services without a working replica. A job has none most of the time, and is never down. */
export const countDownServices = ({ services = [] }: ClusterData, items: Items): number =>
  services.filter((service) => {
    const item = items.get(`service/${serviceKeyOf(service)}`)
    return item && isOut(item) && !service.run && !service.schedule
  }).length

/** Over all problems: `2 of 5 services down`, `1 of 3 hosts unreachable`. */
export const listOutageCounts = (data: ClusterData, items: Items): string[] => {
  const services = (data.services ?? []).filter(({ schedule }) => !schedule)
  const hosts = (data.hosts?.hosts ?? []).filter(({ left }) => !left)
  const failing = groupBy(
    hosts.filter(({ id }) => items.get(`host/${id}`)?.level === 'down'),
    (host) => [hostDisplayState(host, data.members.find(({ id }) => id === host.member)?.status)],
  )
  return [
    ...formatShare(countDownServices(data, items), services.length, 'service', 'down'),
    ...[...failing].flatMap(([state, { length }]) =>
      formatShare(length, hosts.length, 'host', state),
    ),
  ]
}

const formatShare = (count: number, total: number, noun: string, state: string): string[] =>
  count > 0 ? [`${count} of ${total} ${noun}${total === 1 ? '' : 's'} ${state}`] : []
