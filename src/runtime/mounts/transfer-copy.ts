// Brings a copy of a project's file or folder to a host: from `up`, or from another host.

import { hasCause } from '../../drivers/docker/causes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { inspectVolumeIfExists } from '../../drivers/docker/inspect.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { describeError } from '../../lib/errors.ts'
import { removeVolumeIfFree } from '../volumes/remove-volume.ts'
import { type ArchiveSource, packHostPath, runWriter } from './path-helper.ts'
import { CONTENT, copyMarkerName, copyVolumeName } from './stored-copies.ts'

export const STORE = embedScript('./store-copy.sh', import.meta.url)

export const storeCopy = async (
  docker: Docker,
  { hash, ...transfer }: { hash: string; input: ArchiveSource; onBytes?(bytes: number): void },
  signal: AbortSignal,
): Promise<void> => {
  const [volume, marker] = [copyVolumeName(hash), copyMarkerName(hash)]
  if (!(await inspectVolumeIfExists(docker, volume))) await removeVolumeIfFree(docker, marker)
  await docker.createVolume(volume, { survivesPrune: true })
  const mounts = { Mounts: [{ Type: 'volume' as const, Source: volume, Target: '/copy' }] }
  await runWriter(docker, { script: STORE, args: [hash], mounts, ...transfer }, signal)
  await docker.createVolume(marker, { survivesPrune: true })
}

type CopyFetch = {
  docker: Docker
  remoteEngines(): readonly { name: string; docker: Docker }[]
  onProgress(detail: string): void
  signal: AbortSignal
}

/** A source needs no marker, since the hash is checked. So this host restores a deleted marker itself. */
export const fetchCopy = async (hash: string, options: CopyFetch): Promise<void> => {
  const { docker, onProgress, signal } = options
  const problems: string[] = []
  for (const source of [...options.remoteEngines(), { name: 'this host', docker }]) {
    try {
      const volume = await inspectVolumeIfExists(source.docker, copyVolumeName(hash))
      if (!volume) continue
      onProgress(`from ${source.name}`)
      const path = `${volume.Mountpoint}/${CONTENT}`
      const input: ArchiveSource = (until) => packHostPath(source.docker, path, until)
      return await storeCopy(docker, { hash, input }, signal)
    } catch (error) {
      signal.throwIfAborted()
      if (!hasCause(error, 'no-bind-source'))
        problems.push(`${source.name}: ${describeError(error)}`)
    }
  }
  throw new Error(problems.join('; ') || 'no host that is up has them; repeat up to send them')
}
