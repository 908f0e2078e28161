// Collects the services that the names of one `logs` command stand for, and finds their containers.
import { type HostEngine, readEachEngine } from '../../connect/engine/cluster-engines.ts'
import { connectEnginesFromAnyMember } from '../../connect/nodes/gateway.ts'
import {
  assertNotWaiting,
  currentProjectName,
  listReplicas,
  matchReplicas,
} from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import type { LogEngine } from './follower.ts'
import { type HostedLog, openPreviousLogs } from './previous-logs.ts'
import type { LogRange } from './read-logs.ts'
import { type LogSource, toLogSource } from './sources.ts'

type NamedContainer = { project: string; service: string; number: number; container: string }

/** With `since`, the containers that were removed since then count too. */
export const openServiceLogs = async (since: number | undefined, context: OperationContext) => {
  const list = async (engine: HostEngine) => [
    { ...engine, replicas: await listReplicas(engine.docker) },
  ]
  const { engines: connected } = await connectEnginesFromAnyMember(context, {
    needsIdleHosts: since !== undefined,
  })
  const engines = await readEachEngine(connected, list, context)
  const existing = engines.flatMap(({ replicas }) => replicas)
  const currentProject = await currentProjectName({}, context)
  const reader = openPreviousLogs(engines, context)
  const previous = since === undefined ? [] : await reader.query({ since, tail: 0 })
  const selected: { target: string; project: string }[] = []

  const select = (containers: readonly NamedContainer[], target: string): boolean => {
    const [match] = matchReplicas(containers, target, currentProject)
    if (match) selected.push({ target, project: match.project })
    return match !== undefined
  }

  /** Matches among all hosts' containers, so that a name means the same on each. */
  const filterSelected = <Item extends NamedContainer>(items: readonly Item[]): Item[] => {
    const matches = selected.flatMap(({ target, project }) => {
      const ofProject = [...items, ...existing].filter((each) => each.project === project)
      return matchReplicas<NamedContainer>(ofProject, target, project)
    })
    return items.filter((item) => matches.includes(item))
  }

  return {
    /** Both return whether `target` names such containers. */
    selectExisting: (target: string): boolean => select(existing, target),
    selectRemoved: (target: string): boolean => select(previous, target),
    assertNotWaiting: (target: string) => assertNotWaiting(target, currentProject, context),
    engines: (): LogEngine<LogSource>[] =>
      (selected.length > 0 ? engines : []).map(({ docker }) => ({
        docker,
        find: async () => filterSelected(await listReplicas(docker)).map(toLogSource),
      })),
    readPrevious: async (range: LogRange): Promise<HostedLog[]> =>
      previous.length > 0 ? reader.read(filterSelected(previous), range) : [],
  }
}

export type ServiceLogs = Awaited<ReturnType<typeof openServiceLogs>>
