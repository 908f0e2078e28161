// `serfnode host ...`: the machines that share the services of Compose files.

import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { type DrainOptions, drainHost } from '../../../operations/hosts/drain-host.ts'
import { followMoves, hostPath } from '../../../operations/hosts/follow-moves.ts'
import { listVersionedHosts } from '../../../operations/hosts/host-versions.ts'
import { argument, defineCommand, jsonOption } from '../../command.ts'
import { withDataOption } from '../../options/hosts.ts'
import { allowOutageOption } from '../../options/lifecycle.ts'
import { renderHosts, VERSION_COLUMNS } from '../../output/replica-table.ts'

export const hostLs = defineCommand<{ json?: boolean }>({
  summary: 'list the hosts of the cluster',
  description:
    'A host is up, starting, drained, degraded, unreachable or node-stopped, or has left. --json prints the hosts as GET /v1/hosts returns them, with version and address.',
  arguments: [],
  options: [jsonOption()],
  examples: [
    ['serfnode host ls', 'each host with its state, replicas, version, address and labels'],
  ],
  runsIn: 'anywhere',
  run: async ({ json }, context) => {
    const host = await requireHost(context, { mayBeOld: true })
    const hosts = await listVersionedHosts(host)
    if (json) context.out.print(JSON.stringify(hosts, null, 2))
    else context.out.write(renderHosts(await host.machines(hosts), context.out, VERSION_COLUMNS))
    return 0
  },
})

export const hostDrain = defineCommand<{ name: string } & DrainOptions>({
  summary: 'move the replicas off a host',
  description:
    'The host stays in the cluster and gets no new replicas. Replicas with data stay where they are, unless you give --with-data. A member of a replicated service stops until the host is undrained; the command fails if its service needs it.',
  arguments: [argument('<name>', 'the host')],
  options: [withDataOption(), allowOutageOption()],
  examples: [['serfnode host drain h2', 'before maintenance; then: serfnode host undrain h2']],
  runsIn: 'anywhere',
  run: async ({ name, ...options }, context) =>
    drainHost(await requireHost(context), name, options, context),
})

export const hostUndrain = defineCommand<{ name: string }>({
  summary: 'let a drained host run replicas again',
  arguments: [argument('<name>', 'the host')],
  options: [],
  examples: [['serfnode host undrain h2', 'then, to move replicas back: serfnode rebalance']],
  runsIn: 'anywhere',
  run: async ({ name }, context) => {
    await followMoves(await requireHost(context), hostPath(name), { drained: false }, context)
    return 0
  },
})

const parseLabel = (text: string): [key: string, value: string] => {
  const [, key, value = ''] = /^([\w./-]{1,128})=(.*)$/.exec(text) ?? []
  if (key !== undefined) return [key, value]
  throw new CommandError('usage', `${text}: expected KEY=VALUE, such as disk=ssd`)
}

export const hostLabel = defineCommand<{ name: string; labels: string[] }>({
  summary: 'set labels of a host, for placement constraints',
  arguments: [
    argument('<name>', 'the host'),
    argument('<labels...>', 'KEY=VALUE; KEY= removes a label'),
  ],
  options: [],
  examples: [['serfnode host label h2 disk=ssd', 'for services with node.labels.disk == ssd']],
  runsIn: 'anywhere',
  run: async ({ name, labels }, context) => {
    const body = { labels: Object.fromEntries(labels.map(parseLabel)) }
    await followMoves(await requireHost(context), hostPath(name), body, context)
    context.err.line(`updated the labels of ${name}`)
    return 0
  },
})
