// The helper containers that read and write the paths that services mount.

import { once } from 'node:events'
import type { Writable } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { Docker } from '../../drivers/docker/client.ts'
import type { HostConfig } from '../../drivers/docker/container-types.ts'
import { startAttachedHelper } from '../attached-helper.ts'
import { isHostNode } from '../replicas/find-host-node.ts'
import { CONTENT } from './stored-copies.ts'

export const PATH_HELPER = 'paths'

/** Opens a tar archive with the one file or folder `CONTENT`. */
export type ArchiveSource = (signal: AbortSignal) => AsyncIterable<Buffer>

/** Also the time to check and flush what has arrived. */
const IDLE_TIMEOUT_MS = 300_000

const WRITER_CAPABILITIES = ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID']

/** Helpers run the image of their host's node. */
export const findHelperImage = async (docker: Pick<Docker, 'listContainers'>): Promise<string> => {
  const node = (await docker.listContainers()).find(isHostNode)
  if (!node) throw new Error('the node of the host is not running')
  return node.ImageID
}

/** The archive of a path of the engine's host. */
export async function* packHostPath(docker: Docker, path: string, signal: AbortSignal) {
  const helper = await startAttachedHelper(
    docker,
    {
      purpose: PATH_HELPER,
      image: await findHelperImage(docker),
      command: ['tar', '-c', '--numeric-owner', '-C', '/source', CONTENT],
      host: {
        CapAdd: ['DAC_OVERRIDE'],
        Mounts: [{ Type: 'bind', Source: path, Target: `/source/${CONTENT}`, ReadOnly: true }],
      },
    },
    signal,
  )
  try {
    yield* helper.output
  } finally {
    await helper.close()
  }
}

type WriterScript = {
  script: string
  args: readonly string[]
  mounts: Pick<HostConfig, 'Binds' | 'Mounts'>
  input?: ArchiveSource
  onBytes?: ((bytes: number) => void) | undefined
}

/** Runs a shell script that may create files of any owner. */
export const runWriter = async (
  docker: Docker,
  { script, args, mounts, input, onBytes }: WriterScript,
  parent: AbortSignal,
): Promise<void> => {
  const image = await findHelperImage(docker)
  const ended = new AbortController()
  const signal = AbortSignal.any([parent, ended.signal])
  const idle = setTimeout(() => ended.abort(new Error('the transfer has stalled')), IDLE_TIMEOUT_MS)
  // `pipeline` would destroy the connection at an error of the source, which then hides that error.
  const send = async (chunks: AsyncIterable<Buffer>, to: Writable): Promise<void> => {
    let bytes = 0
    for await (const chunk of chunks) {
      bytes += chunk.length
      idle.refresh()
      onBytes?.(bytes)
      if (!to.write(chunk)) await once(to, 'drain', { signal })
    }
    to.end()
  }
  const command = ['sh', '-ec', script, PATH_HELPER, ...args]
  const host = { ...mounts, CapAdd: WRITER_CAPABILITIES }
  try {
    const spec = { purpose: PATH_HELPER, image, command, host }
    const helper = await startAttachedHelper(docker, spec, signal)
    const sending = input && send(input(signal), helper.input)
    await Promise.all([text(helper.output), sending]).finally(helper.close)
  } finally {
    clearTimeout(idle)
    ended.abort()
  }
}
