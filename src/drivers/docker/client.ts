// The client for the Docker Engine API: api/ has the calls by resource, transport/ the HTTP below
// them, and endpoint/ the ways to reach an engine. It uses Docker's terms and knows nothing about Serfnode.

import { type ArchiveApi, createArchiveApi } from './api/archive.ts'
import { type AttachApi, createAttachApi } from './api/attach.ts'
import { type BuildApi, createBuildApi } from './api/build.ts'
import { type ContainerApi, createContainerApi } from './api/containers.ts'
import { createDistributionApi, type DistributionApi } from './api/distribution.ts'
import { createEventApi, type EventApi } from './api/events.ts'
import { createExecApi, type ExecApi } from './api/exec.ts'
import { createImageArchiveApi, type ImageArchiveApi } from './api/image-archive.ts'
import { createImageApi, type ImageApi } from './api/images.ts'
import { createWithLinkedMounts } from './api/linked-mounts.ts'
import { createLogApi, type LogApi } from './api/logs.ts'
import { createNetworkApi, type NetworkApi } from './api/networks.ts'
import { createPullApi, type PullApi } from './api/pull.ts'
import { createReadTextApi, type ReadTextApi } from './api/read-text.ts'
import { createStatsApi, type StatsApi } from './api/stats.ts'
import {
  createDiskUsageApi,
  createSystemApi,
  type DiskUsageApi,
  type SystemApi,
} from './api/system.ts'
import { createVolumeApi, type VolumeApi } from './api/volumes.ts'
import type { CredentialStore } from './credentials.ts'
import { type EngineEndpoint, unixEndpoint } from './endpoint/endpoint.ts'
import { createConnection, type EngineConnection } from './transport/connection.ts'

export type { BuildProgress, ImageBuildOptions } from './api/build.ts'
export type { DockerEvent } from './api/events.ts'
export type { ImageHistoryEntry, ImageInspect } from './api/images.ts'
export type { DockerNetwork } from './api/networks.ts'
export type { DiskUsage } from './api/system.ts'
export type { DockerVolume } from './api/volumes.ts'
export type * from './container-types.ts'
export { DockerError, isDockerError } from './errors.ts'
export type { OutputChunk } from './transport/demux.ts'

/** Every method rejects with DockerError, or with the signal's reason after an abort. */
export type Docker = SystemApi &
  DiskUsageApi &
  ContainerApi &
  AttachApi &
  LogApi &
  StatsApi &
  ExecApi &
  ArchiveApi &
  ReadTextApi &
  ImageApi &
  ImageArchiveApi &
  PullApi &
  DistributionApi &
  BuildApi &
  EventApi &
  VolumeApi &
  NetworkApi &
  Pick<EngineConnection, 'isRemote'>

/**
 * A client for the engine at `socketPath` or `endpoint`. It connects at the first call and needs no
 * closing; whoever opened the endpoint closes that. `timeoutMs` applies to reading calls, and those
 * that create, start or remove get six times as long. `logins` supplies registry credentials.
 */
export const connectDocker = ({
  timeoutMs = 5000,
  logins,
  isLocalRoot = false,
  ...target
}: ({ socketPath: string } | { endpoint: EngineEndpoint }) & {
  timeoutMs?: number
  logins?: CredentialStore
  /** This process is root, and probably on the engine's machine. */
  isLocalRoot?: boolean
}): Docker => {
  const engine = createConnection(
    'endpoint' in target ? target.endpoint : unixEndpoint(target.socketPath),
    timeoutMs,
  )
  const containers = createContainerApi(engine)
  const containerAccess = { ...createExecApi(engine), ...createArchiveApi(engine) }
  return {
    isRemote: engine.isRemote,
    ...createSystemApi(engine),
    ...createDiskUsageApi(engine),
    ...containers,
    createContainer: (name, body) =>
      createWithLinkedMounts({ ...engine, ...containers, ...containerAccess }, name, body),
    ...createAttachApi(engine),
    ...createLogApi(engine),
    ...createStatsApi(engine),
    ...containerAccess,
    ...createReadTextApi(containerAccess, isLocalRoot ? containers.inspectContainer : undefined),
    ...createImageApi(engine),
    ...createImageArchiveApi(engine),
    ...createPullApi(engine, logins),
    ...createDistributionApi(engine, logins),
    ...createBuildApi(engine, logins),
    ...createEventApi(engine),
    ...createVolumeApi(engine),
    ...createNetworkApi(engine),
  }
}
