// Reads and deletes the logs of replaced and failed containers. Each host's node serves its own,
// on the control socket only, so they are reached through the host's engine.

import * as v from 'valibot'
import { createHostClient } from '../../connect/api/host-client.ts'
import type { NodeClient } from '../../connect/api/node-client.ts'
import { noAnswer } from '../../connect/api/node-error.ts'
import type { HostEngine } from '../../connect/engine/cluster-engines.ts'
import { assertNoOutage, findHostNode } from '../../connect/nodes/find-host.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LogRange } from '../../runtime/logs/read-logs.ts'
import {
  type PreviousLog,
  type PreviousLogQuery,
  PreviousLogSchema,
} from '../../spec/task/previous-log.ts'
import { type ReleaseReference, releaseName } from '../../views/text/release-id.ts'
import type { OperationContext } from '../context.ts'

const TIMEOUT_MS = 60_000

export type HostedLog = PreviousLog & ReleaseReference & { host: string }

/** `connect` resolves to undefined on a machine that is no host. */
export type LogHost = { name: string; connect(): Promise<NodeClient | undefined> }

export const toLogHost = (
  { docker, host }: Pick<HostEngine, 'docker' | 'host'>,
  signal: AbortSignal,
): LogHost => ({
  name: host || 'this host',
  connect: () => connectNode(docker, signal),
})

const connectNode = async (
  docker: Docker,
  signal: AbortSignal,
): Promise<NodeClient | undefined> => {
  const node = await findHostNode(docker)
  if (node) assertNoOutage(node)
  return node && createHostClient(docker, node.Id, signal, TIMEOUT_MS)
}

/** A host that fails is reported once, and not asked again. Results are sorted, the oldest first. */
export const createPreviousLogReader = (
  hosts: readonly LogHost[],
  onLeftOut: (message: string) => void,
) => {
  const clients = new Map<LogHost, Promise<NodeClient | undefined>>()

  const ask = async (queriesFor: (host: string) => PreviousLogQuery[]): Promise<HostedLog[]> => {
    const askHost = async (host: LogHost): Promise<HostedLog[]> => {
      if (!clients.has(host)) clients.set(host, host.connect())
      try {
        const client = await clients.get(host)
        return client ? await readFromNode(client, host.name, queriesFor(host.name)) : []
      } catch (error) {
        clients.set(host, Promise.resolve(undefined))
        onLeftOut(describeLeftOut(host.name, error))
        return []
      }
    }
    return (await Promise.all(hosts.map(askHost))).flat().sort(byCreation)
  }

  return {
    query: (query: PreviousLogQuery): Promise<HostedLog[]> => ask(() => [query]),
    /** The lines of containers that a query with `tail: 0` has listed. */
    async read(listed: readonly HostedLog[], range: LogRange): Promise<HostedLog[]> {
      const logs = await ask((name) => {
        const queries = listed
          .filter(({ host }) => host === name)
          .map(
            ({ project, service }) =>
              [toServiceKey(project, service), { project, service, ...range }] as const,
          )
        return [...new Map(queries).values()]
      })
      const ids = new Set(listed.map(({ id }) => id))
      return logs.filter(({ id }) => ids.has(id))
    },
  }
}

/** For a command, which warns of the hosts that are left out. */
export const openPreviousLogs = (
  engines: readonly Pick<HostEngine, 'docker' | 'host'>[],
  { err, signal }: OperationContext,
) =>
  createPreviousLogReader(
    engines.map((engine) => toLogHost(engine, signal)),
    (message) => {
      signal.throwIfAborted()
      warn(err, message)
    },
  )

const readFromNode = async (
  client: NodeClient,
  host: string,
  queries: readonly PreviousLogQuery[],
): Promise<HostedLog[]> => {
  const logs: PreviousLog[] = []
  for (const query of queries) {
    for await (const log of client.previousLogs(query)) {
      if (!v.is(PreviousLogSchema, log))
        throw noAnswer('malformed', 'its response has an unexpected format')
      logs.push(log)
    }
  }
  const hasReleases = logs.some(({ release_id }) => release_id)
  const releases = hasReleases ? (await client.get('/v1/releases')).releases : []
  return logs.map((log) => {
    const release = releases.find(
      ({ project, service, id }) =>
        project === log.project && service === log.service && id === log.release_id,
    )
    const name = release && releaseName(release, releases)
    return { ...log, host, release_name: name === String(log.release) ? undefined : name }
  })
}

const byCreation = (a: PreviousLog, b: PreviousLog): number =>
  Date.parse(a.created) - Date.parse(b.created)

const describeLeftOut = (host: string, error: unknown): string =>
  `the replaced containers of ${host} are left out: ${describeError(error)}`

export const deleteSavedLogs = async (
  docker: Docker,
  scope: { project: string; services: readonly string[] | undefined },
  signal: AbortSignal,
): Promise<void> => {
  const node = await connectNode(docker, signal)
  await node?.post('/v1/previous-logs/delete', scope)
}
