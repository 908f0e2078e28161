// The passes of a move: rsync from the volumes on this host into incoming volumes on another. A move
// that is opened again keeps what has arrived.

import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { pollUntil } from '../../../lib/time.ts'
import { describeIdentity } from '../../../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import { LABEL } from '../../labels.ts'
import { findRequiredImage, requiredImages } from '../../replicas/required-images.ts'
import {
  assertRenamable,
  createCopyVolume,
  inUseError,
  listVolumeUsers,
  listWriters,
  requirePlainVolume,
  VolumeCopyError,
  type VolumeEngine,
} from './copy-volumes.ts'
import { findPageShare, LARGE_FILE_BYTES, measureRate, sendPages } from './send-pages.ts'
import { openWorkspace, pipeSteps, transfer, volumePath, type Workspace } from './workspace.ts'

type VolumeMove = { id: string; volumes: readonly string[]; specs: readonly ServiceSpec[] }

const IMAGE_TIMEOUT_MS = 900_000
const IMAGE_POLL_MS = 1_000
/** Only for the last pass, because the others also measure the link. */
const COMPRESSION = ['--compress', '--compress-level=1']

export const openVolumeMove = async (
  local: VolumeEngine,
  remote: VolumeEngine,
  move: VolumeMove,
  signal: AbortSignal,
) => {
  const { id, volumes } = move
  const incoming = (name: string): string => copyName(name, 'incoming', id)
  await prepareVolumes(local, remote, move)
  const opened: Workspace[] = []
  const close = async (): Promise<void> =>
    void (await Promise.all(opened.map((each) => each.close())))
  try {
    const source = await openWorkspace(local, { read: volumes }, signal)
    opened.push(source)
    const target = await openWorkspace(remote, { write: volumes.map(incoming) }, signal)
    opened.push(target)
    const totalBytes = await source.size(volumes)
    const arrivedBytes = await target.size(volumes.map(incoming))
    await target.assertRoom(incoming(volumes[0] ?? ''), totalBytes - arrivedBytes)
    await awaitImages(remote, move.specs, signal)
    // What an interrupted session has left may be old or half written, whatever its size and time.
    let comparison = ['--ignore-times']
    let bytesPerSecond = 0

    const pass = async ({
      isLast,
      onProgress,
    }: {
      isLast: boolean
      onProgress(sentBytes: number): void
    }): Promise<void> => {
      const mode = isLast ? 'last' : 'live'
      let sentBytes = 0
      const onBytes = (count: number): void => {
        sentBytes += count
        onProgress(sentBytes)
      }
      // While a file is written to, rsync would go through it again.
      const share = isLast ? findPageShare(bytesPerSecond) : undefined
      if (isLast) await assertNoWriter(local, volumes)
      for (const name of volumes) {
        const [from, to] = [volumePath(name), volumePath(incoming(name))]
        const answer = await pipeSteps([
          [source, 'changed', from, mode],
          [target, 'invalidate', to, share ? `${LARGE_FILE_BYTES}` : ''],
        ])
        if (share && answer.endsWith('large'))
          await sendPages(source, target, { from, to, share }, onBytes)
        const args = [mode, from, to, ...comparison, ...(answer ? ['--inplace'] : [])]
        if (isLast) args.push(...COMPRESSION)
        const [start, sentBefore] = [performance.now(), sentBytes]
        await transfer(source, target, args, onBytes)
        const rate = measureRate(sentBytes - sentBefore, performance.now() - start)
        bytesPerSecond = Math.max(bytesPerSecond, rate)
        await target.run('flush', to)
      }
      comparison = []
      if (isLast) await assertNoWriter(local, volumes)
    }
    return { totalBytes, pass, close }
  } catch (error) {
    void close()
    throw error
  }
}

export const assertNoWriter = async (
  { docker, name }: VolumeEngine,
  volumes: readonly string[],
): Promise<void> => {
  const [writer] = await listWriters(docker, volumes)
  if (writer) throw inUseError(writer, name)
}

/** Whatever would keep a handover from being carried out is found now, while it can be refused. */
export const assertReplaceable = async (
  engine: VolumeEngine,
  names: readonly string[],
  copies: readonly string[] = [],
): Promise<void> => {
  const existing = await Promise.all(
    [...names, ...copies].map(async (name) =>
      (await inspectVolumeIfExists(engine.docker, name)) ? requirePlainVolume(engine, name) : [],
    ),
  )
  const foreign = (await listVolumeUsers(engine.docker, names)).find(
    ({ Labels }) => !Labels[LABEL.replica],
  )
  if (foreign) throw inUseError(foreign, engine.name)
  await assertRenamable(engine, existing.flat())
}

const prepareVolumes = async (
  local: VolumeEngine,
  remote: VolumeEngine,
  { id, volumes }: VolumeMove,
): Promise<void> => {
  const sources = await Promise.all(volumes.map((name) => requirePlainVolume(local, name)))
  const copies = await Promise.all(
    sources.map(({ Name, Labels }) =>
      createCopyVolume(remote.docker, copyName(Name, 'incoming', id), Labels),
    ),
  )
  await Promise.all([
    assertReplaceable(local, volumes),
    assertReplaceable(
      remote,
      volumes,
      copies.map(({ Name }) => Name),
    ),
  ])
}

/** The other host fetches them as soon as it hears of the move. */
const awaitImages = async (
  { docker, name }: VolumeEngine,
  specs: readonly ServiceSpec[],
  signal: AbortSignal,
): Promise<void> => {
  const deadline = performance.now() + IMAGE_TIMEOUT_MS
  for (const { identity } of specs.flatMap(requiredImages)) {
    const timing = { timeoutMs: deadline - performance.now(), intervalMs: IMAGE_POLL_MS, signal }
    if (await pollUntil(() => findRequiredImage(docker, identity), timing)) continue
    signal.throwIfAborted()
    throw new VolumeCopyError(`${name} could not get the ${describeIdentity(identity)}`)
  }
}
