import { requireHost } from '../../../connect/nodes/find-host.ts'
import {
  assertHostAddress,
  changeHostAddress,
  findNamedHost,
} from '../../../operations/hosts/address/change-address.ts'
import {
  describeHostAddress,
  type HostAddressRow,
  listAddressedHosts,
} from '../../../operations/hosts/address/host-addresses.ts'
import { awaitCluster } from '../../../operations/hosts/await-cluster.ts'
import { argument, defineCommand, jsonOption, option } from '../../command.ts'
import { type Column, renderTable } from '../../output/table.ts'

type HostAddressOptions = { name?: string; address?: string; force?: boolean; json?: boolean }

const describeListeners = ({ listens_on }: HostAddressRow): string => {
  if (listens_on === undefined) return 'unknown'
  return listens_on.join(', ').replace('all', 'all addresses') || 'closed'
}

const COLUMNS: Column<HostAddressRow>[] = [
  { title: 'HOST', value: ({ name }) => name, rank: 1 },
  { title: 'ADDRESS', value: ({ address = '-' }) => address, rank: 0, overflow: 'never' },
  { title: 'CLUSTER PORTS', value: describeListeners, rank: 2 },
]

export const hostAddress = defineCommand<HostAddressOptions>({
  summary: 'show or change the addresses at which the hosts reach each other',
  description:
    'The other hosts try a new address before it is taken. Containers keep running, and traffic between them pauses for some seconds. The address outlasts reboots and upgrades, and overrides SERF_IP. See docs/operate/servers.md.',
  arguments: [
    argument('[name]', 'the host; all by default'),
    argument('[address]', 'its new IPv4 address, or auto for that of its route to the other hosts'),
  ],
  options: [option('--force', 'take the address without trying it'), jsonOption()],
  examples: [
    ['serfnode host address', "each host's address, and where the cluster's ports listen"],
    ['serfnode host address h1 10.0.0.4', 'use the private interface of h1'],
  ],
  runsIn: 'anywhere',
  run: async ({ name, address, force = false, json }, context) => {
    if (address !== undefined) assertHostAddress(address)
    const client = await requireHost(context)
    await awaitCluster(client)
    if (name !== undefined && address !== undefined) {
      const taken = await changeHostAddress(client, { name, address, force }, context)
      if (json) context.out.print(JSON.stringify([{ name, address: taken }], null, 2))
      else context.err.line(`${name} is at ${taken}`)
      return 0
    }
    const hosts = await listAddressedHosts(client)
    const selected = name === undefined ? hosts : [findNamedHost(hosts, name)]
    const rows = await Promise.all(selected.map((host) => describeHostAddress(client, host)))
    if (json) context.out.print(JSON.stringify(rows, null, 2))
    else context.out.write(renderTable(COLUMNS, rows, context.out))
    return 0
  },
})
