// Collects the services that the names of one `logs` command stand for, and finds their containers.
import { type HostEngine, readEachEngine } from '../../connect/engine/cluster-engines.ts'
import { connectEnginesFromAnyMember } from '../../connect/nodes/gateway.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { LogRange } from '../../runtime/logs/read-logs.ts'
import {
  assertNotWaiting,
  currentProjectName,
  listReplicas,
  matchReplicas,
  type ReplicaContainer,
} from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import type { HostLogs } from './follow-project.ts'
import { type HostedLog, openPreviousLogs } from './previous-logs.ts'
import { type LogSource, toLogSource } from './sources.ts'

type NamedContainer = { project: string; service: string; number: number; container: string }

const hasSharedName = (containers: readonly NamedContainer[]): boolean => {
  const projects = new Map(containers.map(({ service, project }) => [service, project]))
  return containers.some(({ service, project }) => projects.get(service) !== project)
}

export type SelectedServices = HostLogs<LogSource> & {
  /** The containers that were found when the names were resolved. */
  existing: readonly { docker: Docker; source: LogSource }[]
}

/** `local` are the containers of this engine. With `since`, the containers that were removed since then count too. */
export const openServiceLogs = async (
  since: number | undefined,
  local: readonly ReplicaContainer[],
  context: OperationContext,
) => {
  const list = async (engine: HostEngine) => [
    { ...engine, replicas: engine.isLocal ? local : await listReplicas(engine.docker) },
  ]
  const { engines: connected } = await connectEnginesFromAnyMember(context, {
    needsIdleHosts: since !== undefined,
  })
  const engines = await readEachEngine(connected, list, context)
  const existing = engines.flatMap(({ replicas }) => replicas)
  const reader = openPreviousLogs(engines, context)
  const previous = since === undefined ? [] : await reader.query({ since, tail: 0 })
  // Reading the Compose file takes long, and only decides between services of the same name.
  const currentProject = hasSharedName([...existing, ...previous])
    ? await currentProjectName({}, context)
    : undefined
  const selected: { target: string; project: string }[] = []

  const select = (containers: readonly NamedContainer[], target: string): boolean => {
    const [match] = matchReplicas(containers, target, currentProject)
    if (match) selected.push({ target, project: match.project })
    return match !== undefined
  }

  /** Matches among all hosts' containers, so that a name means the same on each. */
  const filterSelected = <Item extends NamedContainer>(items: readonly Item[]): Item[] => {
    const matches = new Set(
      selected.flatMap(({ target, project }) => {
        const ofProject = [...items, ...existing].filter((each) => each.project === project)
        return matchReplicas<NamedContainer>(ofProject, target, project)
      }),
    )
    return items.filter((item) => matches.has(item))
  }

  return {
    /** Both return whether `target` names such containers. */
    selectExisting: (target: string): boolean => select(existing, target),
    selectRemoved: (target: string): boolean => select(previous, target),
    assertNotWaiting: async (target: string) =>
      assertNotWaiting(target, await currentProjectName({}, context), context),
    selected: (): SelectedServices | undefined =>
      selected.length === 0
        ? undefined
        : {
            engines,
            existing: filterSelected(existing).map((it) => ({
              docker: it.docker,
              source: toLogSource(it),
            })),
            find: async ({ docker }) => filterSelected(await listReplicas(docker)).map(toLogSource),
          },
    readPrevious: async (range: LogRange): Promise<HostedLog[]> =>
      previous.length > 0 ? reader.read(filterSelected(previous), range) : [],
  }
}
