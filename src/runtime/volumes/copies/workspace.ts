// A helper container that has some volumes and no network, and runs the steps of the script `copy`.

import { posix } from 'node:path'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { MUST_EXIST } from '../../../drivers/docker/api/volumes.ts'
import type { DockerVolume } from '../../../drivers/docker/client.ts'
import type { HostConfig, MountSpec } from '../../../drivers/docker/container-types.ts'
import { isPodman } from '../../../drivers/docker/engine-features.ts'
import { describeError } from '../../../lib/errors.ts'
import {
  COPIED_FILE_NAME,
  isCopiedFile,
  isCopiedPath,
  toCopiedName,
} from '../../../spec/service/copied-paths.ts'
import { formatSize } from '../../../spec/units.ts'
import { HelperError, readStdout, startAttachedHelper } from '../../attached-helper.ts'
import { VolumeCopyError, type VolumeEngine } from './copy-volumes.ts'
import { endEarlierWriters } from './leftover-helpers.ts'

export const COPY_SCRIPT = '/usr/lib/serfnode/volume/copy'
const KEEP_ALIVE_MS = 20_000
/** Left free on a disk, so that a copy does not take the last room from services. */
const RESERVED_BYTES = 200e6

/** `folder` is a path of the host, which is mounted read-only at `FOLDER_PATH`. */
export type MountedVolumes = {
  read?: readonly string[]
  write?: readonly string[]
  folder?: string
  /** Stages whose `notesPath` is mounted. */
  noted?: readonly DockerVolume[]
}

export const FOLDER_PATH = '/folder'

export const volumePath = (volume: string): string => `/volumes/${toCopiedName(volume)}`

/** Beside the data of the stage, so the notes are not copied, and are deleted with it. */
export const notesPath = (stage: string): string => `/stages/${stage}/notes`

const toNotesMount = ({ Name, Mountpoint }: DockerVolume): MountSpec => ({
  Type: 'bind',
  Source: posix.dirname(Mountpoint),
  Target: posix.dirname(notesPath(Name)),
})

const toPathMount = (path: string): MountSpec => ({
  Type: 'bind',
  Source: path,
  Target: isCopiedFile(path) ? `${volumePath(path)}/${COPIED_FILE_NAME}` : volumePath(path),
  ReadOnly: true,
})

/**
 * With the capabilities to keep owners, modes, devices and attributes. `trusted.*` needs SYS_ADMIN.
 * With `mustExist`, a volume to read that has just been deleted does not come back empty.
 */
export const toVolumeAccess = (
  { read = [], write = [], folder, noted = [] }: MountedVolumes,
  { mustExist = false } = {},
): HostConfig => ({
  CapAdd: ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'MKNOD', 'SETFCAP', 'SYS_ADMIN'],
  Tmpfs: { '/tmp': 'size=256m' },
  Mounts: [
    ...[...read, ...write].map(
      (name): MountSpec =>
        isCopiedPath(name)
          ? toPathMount(name)
          : {
              Type: 'volume',
              Source: name,
              Target: volumePath(name),
              ReadOnly: read.includes(name),
              VolumeOptions: {
                NoCopy: true,
                ...(mustExist && read.includes(name) && { DriverConfig: MUST_EXIST }),
              },
            },
    ),
    ...(folder
      ? [{ Type: 'bind', Source: folder, Target: FOLDER_PATH, ReadOnly: true } as const]
      : []),
    ...noted.map(toNotesMount),
  ],
})

export type Workspace = Awaited<ReturnType<typeof openWorkspace>>

export const openWorkspace = async (
  engine: VolumeEngine,
  volumes: MountedVolumes,
  stop: AbortSignal,
) => {
  const { docker, image, name } = engine
  // The engine cannot remove a container while the output of one of its steps is unread.
  const closed = new AbortController()
  const signal = AbortSignal.any([stop, closed.signal])
  if (volumes.write) await endEarlierWriters(engine, volumes.write)
  const mustExist = volumes.read !== undefined && !isPodman(await docker.version())
  const spec = {
    purpose: 'copy',
    image,
    command: [COPY_SCRIPT, 'hold'],
    host: toVolumeAccess(volumes, { mustExist }),
  }
  const helper = await startAttachedHelper(docker, spec, signal)
  const keepAlive = setInterval(() => helper.input.write('\n'), KEEP_ALIVE_MS)

  async function* stream(
    args: readonly string[],
    stdin?: PassThrough,
    program = COPY_SCRIPT,
  ): AsyncGenerator<Buffer> {
    try {
      const { output, exitCode } = await docker.execStream(helper.id, {
        cmd: [program, ...args],
        signal,
        ...(stdin && { stdin }),
      })
      yield* readStdout(
        { output, exitCode: () => (signal.aborted ? Promise.reject(signal.reason) : exitCode()) },
        `${args[0]}`,
      )
    } catch (error) {
      throw new VolumeCopyError(`on ${name}: ${describeError(error)}`, {
        retryable: !hasOwnReason(error),
      })
    }
  }
  const run = async (...args: string[]): Promise<string> => (await text(stream(args))).trim()

  return {
    stream,
    run,
    /** For what the script of another host's older image has no step. */
    runShell: (script: string, ...args: string[]): Promise<string> =>
      text(stream(['-ec', script, 'sh', ...args], undefined, 'sh')),
    size: async (names: readonly string[]): Promise<number> =>
      Number(await run('size', ...names.map(volumePath))),
    assertRoom: async (volume: string, bytes: number): Promise<void> => {
      const free = Number(await run('free', volumePath(volume)))
      if (free >= bytes + RESERVED_BYTES) return
      throw new VolumeCopyError(
        `${name} has ${formatSize(free)} free, and the copy needs ${formatSize(bytes + RESERVED_BYTES)}`,
      )
    },
    close: (): Promise<void> => {
      clearInterval(keepAlive)
      closed.abort()
      return helper.close()
    },
  }
}

type Step = readonly [workspace: Workspace, ...args: string[]]

/** Feeds the output of each step to the next, and resolves to the output of the last. */
export const pipeSteps = async (
  [[source, ...first], ...others]: readonly [Step, ...Step[]],
  onBytes: (count: number) => void = () => {},
): Promise<string> => {
  async function* count(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const data of chunks) {
      onBytes(data.length)
      yield data
    }
  }
  let output = source.stream(first)
  const links = others.map(([workspace, ...args]) => {
    const [input, link] = [output, new PassThrough()]
    output = workspace.stream(args, link)
    return pipeline(count(input), link)
  })
  const [result] = await Promise.all([text(output), ...links])
  return result.trim()
}

/** Runs `send` with these arguments against `receive`. `onBytes` counts both directions. */
export const transfer = async (
  source: Workspace,
  target: Workspace,
  args: readonly string[],
  onBytes: (count: number) => void,
): Promise<void> => {
  const [forth, back] = [new PassThrough(), new PassThrough()]
  const errors: VolumeCopyError[] = []
  const relay = async (
    output: AsyncIterable<Buffer>,
    own: PassThrough,
    peer: PassThrough,
  ): Promise<void> => {
    try {
      for await (const data of output) {
        onBytes(data.length)
        await new Promise((resolve) => peer.write(data, resolve))
      }
    } catch (error) {
      errors.push(error as VolumeCopyError)
    }
    peer.end()
    // The other end must not block on writing to this one.
    own.unpipe().resume()
  }
  await Promise.all([
    relay(source.stream(['send', ...args], back), back, forth),
    relay(target.stream(['receive'], forth), forth, back),
  ])
  if (errors.length > 0) throw errors.find(({ retryable }) => !retryable) ?? errors[0]
}

/** How rsync says that the other end is gone. A file that has vanished is only a warning before that. */
const LOST_PEER =
  /unexpectedly closed|Broken pipe|Connection reset|io timeout|protocol data stream|has vanished/

/** A step whose connection or other end has failed says nothing, or only that. */
const hasOwnReason = (error: unknown): boolean =>
  error instanceof HelperError && error.code === 'helper' && !LOST_PEER.test(error.message)
