import type { Duplex } from 'node:stream'
import type { TimelineEntry } from '../../history/timeline.ts'
import type { UpRequest } from '../../scheduler/desired-state.ts'
import type { NewRelease } from '../../scheduler/releases/new-release.ts'
import type { WhatIf } from '../../scheduler/simulate.ts'
import type { PreviousLogSource } from '../../spec/task/previous-log.ts'
import type { ClusterProblem, DiagnosedPlacement } from '../../views/diagnosis/problem.ts'
import type { DeployView, ReleaseFilter, ReleaseView } from '../../views/release-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { ApiBody } from '../schema/components.ts'
import { HttpError } from './http-error.ts'
import type { ImagesApi } from './images-api.ts'
import type { PoliciesApi } from './policies-api.ts'

export type HostMeasurements = {
  isEngineUp: boolean
  disks: readonly { name: string; isLow: boolean; freeBytes: number; freeInodes?: number }[]
}

/** What the API needs from a node that runs services. Methods validate their input and reject with SerfnodeError. */
export type ProjectsApi = PoliciesApi & {
  list(): readonly ServiceView[]
  changes(signal: AbortSignal): AsyncIterable<unknown>
  up(
    project: string,
    services: unknown,
    options: UpRequest & {
      handlers?: unknown
      alerts?: unknown
      ingress?: unknown
      removed?: readonly string[] | undefined
    },
  ): Promise<readonly NewRelease[]>
  preview(project: string, request: ApiBody<'ProjectPreview'>): Promise<ApiBody<'UpPreview'>>
  /** Chooses the host for a one-off container, and changes nothing. */
  place(project: string, request: ApiBody<'ProjectPlace'>): Promise<ApiBody<'OneOffHost'>>
  /** Resolves once a one-off container with these addresses can start on this host. */
  reserve(
    project: string,
    request: ApiBody<'ProjectReserve'>,
  ): Promise<ApiBody<'OneOffReservation'>>
  scale(project: string, replicas: unknown): Promise<void>
  /** Without `only`, removes all services of the project. */
  down(project: string, only?: readonly string[]): Promise<void>
  refreshFiles(project: string, request: ApiBody<'ProjectFiles'>): Promise<ApiBody<'ServiceFiles'>>
  rollback(project: string, request: ApiBody<'ProjectRollback'>): Promise<void>
  revert(project: string, request: ApiBody<'ProjectRevert'>): Promise<void>
  deploys(project: string | undefined): Promise<readonly DeployView[]>
  releases(filter: ReleaseFilter): Promise<readonly ReleaseView[]>
  /** Acts on replicas of this host only. */
  controlReplicas(project: string, request: ApiBody<'ProjectReplicas'>): Promise<void>
  hosts(whatIf: WhatIf): Promise<DiagnosedPlacement>
  risks(): Promise<Omit<ApiBody<'Risks'>, 'index'>>
  markRisksReported(digest: string): Promise<void>
  problems(): readonly ClusterProblem[]
  /** Undefined until this node runs services. */
  health(): HostMeasurements | undefined
  timeline(): readonly TimelineEntry[]
  updateHost(host: string, update: unknown): Promise<void>
  settings(): Promise<ApiBody<'HostSettings'>>
  updateSettings(changes: Readonly<Record<string, string>>): Promise<void>
  forgetVolumes(volumes: ApiBody<'VolumesForget'>['volumes']): Promise<void>
  rebalance(): Promise<void>
  images(): Promise<ImagesApi>
  previousLogs(): Promise<PreviousLogSource>
  /** Connects to the Docker engine of the host with this id; to another host only if `mayForward`. */
  engine(host: string, mayForward: boolean): Promise<Duplex>
}

export const requireProjects = ({
  api,
}: {
  api: { projects: ProjectsApi | undefined }
}): ProjectsApi => {
  if (api.projects) return api.projects
  throw new HttpError('no-route', 'this node runs no services; start one with SERFNODE_HOST=1')
}
