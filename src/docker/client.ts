import { type Archives, archives } from './archive.ts'
import { type Build, build } from './build.ts'
import { connection } from './connection.ts'
import { type Containers, containers } from './containers.ts'
import { type Endpoint, unixEndpoint } from './endpoint.ts'
import { type Events, events } from './events.ts'
import { type Exec, exec } from './exec.ts'
import { type ImageArchives, imageArchives } from './image-archive.ts'
import { type Images, images } from './images.ts'
import type { Logins } from './logins.ts'
import { type Logs, logs } from './logs.ts'
import { type Networks, networks } from './networks.ts'
import { type Pull, pull } from './pull.ts'
import { type ReadText, readText } from './read-text.ts'
import { type Stats, stats } from './stats.ts'
import { type System, system } from './system.ts'
import { type Volumes, volumes } from './volumes.ts'

export type { FileToWrite } from './archive.ts'
export type { BuildOptions, BuildProgress } from './build.ts'
export type * from './container-types.ts'
export { DockerError, type DockerErrorCode, isDockerError } from './errors.ts'
export type { DockerEvent, DockerEvents, EventsOptions } from './events.ts'
export type { ExecOptions, ExecStream, ExecStreamOptions } from './exec.ts'
export type { ImageInspect, ImageSummary } from './images.ts'
export type { LogsOptions } from './logs.ts'
export type { Network } from './networks.ts'
export type { OutputChunk } from './output-chunk.ts'
export type { PullOptions, PullProgress } from './pull.ts'
export type { Info, Version } from './system.ts'
export type { Volume } from './volumes.ts'

/** Every method rejects with DockerError, or with the signal's reason after an abort. */
export type Docker = System &
  Containers &
  Logs &
  Stats &
  Exec &
  Archives &
  ReadText &
  Images &
  ImageArchives &
  Pull &
  Build &
  Events &
  Volumes &
  Networks

/**
 * A client of the engine at `socketPath` or `endpoint`. Nothing happens until the first call; only
 * the endpoint has to be closed, by the code that opened it. `timeoutMs` is for calls that read;
 * those that create, start or remove have six times as long. `logins` are for images of registries.
 */
export const connectDocker = ({
  timeoutMs = 5000,
  logins,
  ...to
}: ({ socketPath: string } | { endpoint: Endpoint }) & {
  timeoutMs?: number
  logins?: Logins
}): Docker => {
  const engine = connection('endpoint' in to ? to.endpoint : unixEndpoint(to.socketPath), timeoutMs)
  const inside = { ...exec(engine), ...archives(engine) }
  return {
    ...system(engine),
    ...containers(engine),
    ...logs(engine),
    ...stats(engine),
    ...inside,
    ...readText(inside),
    ...images(engine),
    ...imageArchives(engine),
    ...pull(engine, logins),
    ...build(engine, logins),
    ...events(engine),
    ...volumes(engine),
    ...networks(engine),
  }
}
