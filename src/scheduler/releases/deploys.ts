// The last deploys of each project. The scheduler decides nothing by them.
import type { Table } from '../../cluster/store/table.ts'
import { isInProject } from '../../lib/replica-key.ts'
import { putRecord, readRecords } from '../records/define-record.ts'
import { deployCodec } from '../records/kinds.ts'
import type { ClusterState } from '../state.ts'
import type { DeployRecord } from './release.ts'

export type Deploy = DeployRecord & { project: string; id: string }

/** Of one project or all, the newest of each first. */
export const readDeploys = (table: Pick<Table, 'records'>, only?: string): Deploy[] =>
  [...readRecords(table.records(), deployCodec)]
    .flatMap(([name, record]) => {
      const [project = '', id = ''] = name.split('/')
      return project === (only ?? project) ? { ...record, project, id } : []
    })
    .sort((a, b) => a.project.localeCompare(b.project) || b.number - a.number || b.at - a.at)

/** Releases outlast `down`, so their numbers stay taken. */
export const nextDeployNumber = (
  table: Table,
  { histories }: ClusterState,
  project: string,
): number =>
  1 +
  Math.max(
    readDeploys(table, project)[0]?.number ?? 0,
    ...[...histories].flatMap(([serviceKey, { releases }]) =>
      isInProject(serviceKey, project) ? releases.map(({ deploy = 0 }) => deploy) : [],
    ),
  )

export const trimDeploys = (table: Table, project: string, keptCount: number): void => {
  for (const { id } of readDeploys(table, project).slice(keptCount))
    putRecord(table, deployCodec, `${project}/${id}`, undefined)
}
