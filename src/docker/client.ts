import { type ArchiveApi, createArchiveApi } from './archive.ts'
import { type BuildApi, createBuildApi } from './build.ts'
import { createConnection } from './connection.ts'
import { type ContainerApi, createContainerApi } from './containers.ts'
import { type EngineEndpoint, unixEndpoint } from './endpoint.ts'
import { createEventApi, type EventApi } from './events.ts'
import { createExecApi, type ExecApi } from './exec.ts'
import { createImageArchiveApi, type ImageArchiveApi } from './image-archive.ts'
import { createImageApi, type ImageApi } from './images.ts'
import type { CredentialStore } from './logins.ts'
import { createLogApi, type LogApi } from './logs.ts'
import { createNetworkApi, type NetworkApi } from './networks.ts'
import { createPullApi, type PullApi } from './pull.ts'
import { createReadTextApi, type ReadTextApi } from './read-text.ts'
import { createStatsApi, type StatsApi } from './stats.ts'
import { createSystemApi, type SystemApi } from './system.ts'
import { createVolumeApi, type VolumeApi } from './volumes.ts'

export type { FileToWrite } from './archive.ts'
export type { BuildProgress, ImageBuildOptions } from './build.ts'
export type * from './container-types.ts'
export type { OutputChunk } from './demux.ts'
export { DockerError, type DockerErrorCode, isDockerError } from './errors.ts'
export type { DockerEvent, DockerEvents, DockerEventsOptions } from './events.ts'
export type { ExecOptions, ExecStream, ExecStreamOptions } from './exec.ts'
export type { ImageInspect, ImageSummary } from './images.ts'
export type { ContainerLogsOptions } from './logs.ts'
export type { DockerNetwork } from './networks.ts'
export type { PullOptions, PullProgress } from './pull.ts'
export type { EngineInfo, EngineVersion } from './system.ts'
export type { DockerVolume } from './volumes.ts'

/** Every method rejects with DockerError, or with the signal's reason after an abort. */
export type Docker = SystemApi &
  ContainerApi &
  LogApi &
  StatsApi &
  ExecApi &
  ArchiveApi &
  ReadTextApi &
  ImageApi &
  ImageArchiveApi &
  PullApi &
  BuildApi &
  EventApi &
  VolumeApi &
  NetworkApi

/**
 * A client of the engine at `socketPath` or `endpoint`. Nothing happens until the first call; only
 * the endpoint has to be closed, by the code that opened it. `timeoutMs` is for calls that read;
 * those that create, start or remove have six times as long. `logins` are for images of registries.
 */
export const connectDocker = ({
  timeoutMs = 5000,
  logins,
  ...to
}: ({ socketPath: string } | { endpoint: EngineEndpoint }) & {
  timeoutMs?: number
  logins?: CredentialStore
}): Docker => {
  const engine = createConnection(
    'endpoint' in to ? to.endpoint : unixEndpoint(to.socketPath),
    timeoutMs,
  )
  const inside = { ...createExecApi(engine), ...createArchiveApi(engine) }
  return {
    ...createSystemApi(engine),
    ...createContainerApi(engine),
    ...createLogApi(engine),
    ...createStatsApi(engine),
    ...inside,
    ...createReadTextApi(inside),
    ...createImageApi(engine),
    ...createImageArchiveApi(engine),
    ...createPullApi(engine, logins),
    ...createBuildApi(engine, logins),
    ...createEventApi(engine),
    ...createVolumeApi(engine),
    ...createNetworkApi(engine),
  }
}
