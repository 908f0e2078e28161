// What a file asks of standby copies that this cluster cannot give. Hosts may be added later, so `up` goes on.

import type { Advice } from '../../../lib/steps.ts'
import type { StandbyPolicy } from '../../../spec/service/standby.ts'
import { type UpVerdict, warning } from '../plan/verdict.ts'

const MIN_FAILOVER_HOSTS = 3

type Standbys = Readonly<
  Record<string, { standby?: Pick<StandbyPolicy, 'host' | 'failover'> | undefined }>
>
type Hosts = readonly { name: string }[]

export const warnOfUnmetStandby = (up: {
  specs: Standbys
  cluster: { hosts: Hosts }
}): UpVerdict[] =>
  listStandbyWarnings(up.specs, up.cluster.hosts).map(({ text, steps }) => warning(text, steps))

export const listStandbyWarnings = (specs: Standbys, hosts: Hosts): Advice[] =>
  Object.entries(specs).flatMap(([service, { standby }]): Advice | [] => {
    if (!standby) return []
    if (hosts.length < 2)
      return { text: `${service} gets no standby copy until there is a second host` }
    if (standby.host !== undefined && !hosts.some(({ name }) => name === standby.host))
      return { text: `${service} gets no standby copy until there is a host ${standby.host}` }
    return standby.failover && hosts.length < MIN_FAILOVER_HOSTS
      ? {
          text: `${service} does not fail over by itself until there are three hosts`,
          steps: [
            {
              text: 'if its host is lost, start on the copy, without any later writes',
              command: `serfnode promote ${service}`,
            },
          ],
        }
      : []
  })
