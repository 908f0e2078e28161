// What a file asks of standby copies that this cluster cannot give. Hosts may be added later, so `up` goes on.

import type { StandbyPolicy } from '../../../spec/service/standby.ts'
import { type Verdict, warning } from '../plan/verdict.ts'

const MIN_FAILOVER_HOSTS = 3

type Standbys = Readonly<
  Record<string, { standby?: Pick<StandbyPolicy, 'host' | 'failover'> | undefined }>
>
type Hosts = readonly { name: string }[]

export const warnOfUnmetStandby = (up: { specs: Standbys; cluster: { hosts: Hosts } }): Verdict[] =>
  listStandbyWarnings(up.specs, up.cluster.hosts).map(warning)

export const listStandbyWarnings = (specs: Standbys, hosts: Hosts): string[] =>
  Object.entries(specs).flatMap(([service, { standby }]) => {
    if (!standby) return []
    if (hosts.length < 2) return `${service} gets no standby copy until there is a second host`
    if (standby.host !== undefined && !hosts.some(({ name }) => name === standby.host))
      return `${service} gets no standby copy until there is a host ${standby.host}`
    return standby.failover && hosts.length < MIN_FAILOVER_HOSTS
      ? `${service} does not fail over by itself until there are three hosts; if its host is lost, start on the copy, without any later writes: serfnode promote ${service}`
      : []
  })
