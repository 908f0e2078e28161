import { listClusterNames, requireCluster } from '../../../connect/clusters/cluster-store.ts'
import { resolveEngineAddress } from '../../../connect/engine/connect.ts'
import { formatEngineAddress } from '../../../drivers/docker/endpoint/address.ts'
import {
  contextName,
  DEFAULT_CONTEXT,
  listEngines,
} from '../../../drivers/docker/endpoint/resolve.ts'
import { describeError } from '../../../lib/errors.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { defineCommand, jsonOption } from '../../command.ts'
import { type Column, renderTable } from '../../output/table.ts'

type ContextCommandOptions = { json?: boolean }

type ContextEntry = {
  name: string
  address: string
  tls: boolean
  current: boolean
  description?: string
  /** Only a cluster has them. `address` is that of the one that answered last. */
  hosts?: { name: string; address: string }[]
}

const COLUMNS: Column<ContextEntry>[] = [
  { title: 'NAME', value: ({ name, current }) => (current ? `${name} *` : name), rank: 0 },
  { title: 'ENGINE', value: ({ address }) => address, rank: 1, minWidth: 12 },
  {
    title: 'TLS',
    value: ({ tls }) => (tls ? 'yes' : ''),
    rank: 3,
    overflow: 'never',
    optional: true,
  },
  {
    title: 'NOTE',
    value: ({ description = '' }) => description,
    rank: 2,
    overflow: 'end',
    optional: true,
  },
]

const readClusterEntry = async (
  name: string,
  current: boolean,
  env: NodeJS.ProcessEnv,
): Promise<ContextEntry> => {
  const cluster = await requireCluster(name, env)
  const hosts = cluster.hosts.map((host) => ({ name: host.name, address: `ssh://${host.login}` }))
  const names = hosts.map((host) => printable(host.name)).sort()
  const description = `cluster of ${names.join(', ')}`
  return { name, address: hosts[0]?.address ?? '', tls: false, current, description, hosts }
}

export const contextLs = defineCommand<ContextCommandOptions>({
  summary: 'list the clusters and Docker engines that you can choose by name',
  description:
    "Lists the clusters that this machine remembers, Docker's contexts and the machines of docker-machine, without connecting to them. Choose one for a single command with --context, or for all commands with: serfnode context use CLUSTER, or: docker context use NAME",
  arguments: [],
  options: [jsonOption()],
  examples: [
    ['serfnode context ls', 'all of them; * marks the current one'],
    ['serfnode --context h1 ps', 'run a command on one of them'],
    ['serfnode --host ssh://ops@10.0.0.5 ps', 'run a command on an engine that is not in the list'],
  ],
  runsIn: 'anywhere',
  run: async ({ json }, { engine, env, out, err }) => {
    const current = engine.cluster ? undefined : await contextName(engine, env)
    const { found, problems } = await listEngines(env)
    const local = {
      name: DEFAULT_CONTEXT,
      address: await resolveEngineAddress({ engine: { context: DEFAULT_CONTEXT }, env }),
      description: undefined,
    }
    const entries: ContextEntry[] = [local, ...found].map(({ name, address, description }) => ({
      name,
      address: formatEngineAddress(address),
      tls: address.type === 'tcp' && address.tls !== undefined,
      current: name === current,
      ...(description !== undefined && { description }),
    }))
    for (const name of await listClusterNames(env)) {
      await readClusterEntry(name, name === engine.cluster?.name, env).then(
        (entry) => entries.push(entry),
        (error: unknown) => problems.push(error),
      )
    }
    if (json) out.print(JSON.stringify(entries))
    else out.write(renderTable(COLUMNS, entries, out))
    for (const problem of problems) {
      warn(err, describeError(problem))
    }
    return 0
  },
})
