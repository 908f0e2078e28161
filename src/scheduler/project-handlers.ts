// `handlers/PROJECT`: the handlers of a project, and which host runs those that want only one.

import type { Table } from '../cluster/store/table.ts'
import type { ProjectHandler } from '../spec/service/project-handlers.ts'
import { isDown } from './liveness.ts'
import { getRecord, updateRecord } from './records/define-record.ts'
import { handlersCodec } from './records/kinds.ts'
import { listDeployedProjects } from './state.ts'
import type { ClusterView } from './view.ts'

/** Writes only a change. An empty list removes the record. */
export const setProjectHandlers = (
  table: Table,
  project: string,
  handlers: readonly ProjectHandler[],
): void => updateRecord(table, handlersCodec, project, handlers.length > 0 ? handlers : undefined)

/**
 * By project. A list keeps its identity until it changes. The record of a project without services
 * does not count: a host of 1.0.0 leaves it behind at `down`.
 */
export const readProjectHandlers = (
  table: Pick<Table, 'get'>,
  { state }: Pick<ClusterView, 'state'>,
): Map<string, readonly ProjectHandler[]> =>
  new Map(
    listDeployedProjects(state).flatMap((project) => {
      const handlers = getRecord(table, handlersCodec, project)
      return handlers ? [[project, handlers]] : []
    }),
  )

/**
 * The ids of the hosts that can run a handler with `run_on: one`, in the order in which they do.
 * The node that has run longest comes first, so a host that returns does not take the job back.
 * `startedAt` is by member name.
 */
export const rankHandlerHosts = (
  { state, liveness }: Pick<ClusterView, 'state' | 'liveness'>,
  startedAt: ReadonlyMap<string, number>,
): { id: string; name: string }[] =>
  [...state.hosts]
    .filter(([id]) => !isDown(liveness.get(id)))
    .map(([id, { name, member }]) => ({
      id,
      name,
      since: startedAt.get(member) ?? Number.MAX_VALUE,
    }))
    .sort((a, b) => a.since - b.since || (a.id < b.id ? -1 : 1))
