import type { Duplex } from 'node:stream'
import type { TimelineEntry } from '../../history/timeline.ts'
import type { PlacementView } from '../../scheduler/placement-view.ts'
import type { ServiceView } from '../../scheduler/service-view.ts'
import type { WhatIf } from '../../scheduler/simulate.ts'
import { HttpError } from './http-error.ts'

/** What HTTP needs of a node that runs services. It checks what callers have sent, and fails with SerfnodeError. */
export type ProjectsApi = {
  list(): readonly ServiceView[]
  changes(signal: AbortSignal): AsyncIterable<unknown>
  up(project: string, services: unknown): Promise<void>
  scale(project: string, replicas: unknown): Promise<void>
  /** Without `only`, all of its services. */
  down(project: string, only?: readonly string[]): Promise<void>
  rollback(project: string, service: string, version?: string): Promise<void>
  hosts(supposed: WhatIf): Promise<PlacementView>
  moments(): readonly TimelineEntry[]
  order(host: string, given: unknown): Promise<void>
  rebalance(): Promise<void>
  /** A connection to the Docker engine of the host with this id. */
  engine(host: string, mayHandOn: boolean): Promise<Duplex>
}

export const requireProjects = ({
  api,
}: {
  api: { projects: ProjectsApi | undefined }
}): ProjectsApi => {
  if (api.projects) return api.projects
  throw new HttpError('no-route', 'this node runs no services; start one with SERFNODE_HOST=1')
}
