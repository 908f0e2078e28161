import type { Docker } from '../drivers/docker/client.ts'
import type { ContainerCreate } from '../drivers/docker/container-types.ts'
import { isDockerError } from '../drivers/docker/errors.ts'
import { backoffMs, pause } from '../lib/time.ts'

export type HelperDocker = Pick<
  Docker,
  'createContainer' | 'startContainer' | 'removeContainer' | 'logs'
>

export type HelperContext = {
  docker: HelperDocker
  /** The node's container. */
  node: { id: string; image: string }
  labels: Record<string, string>
  signal: AbortSignal
}

const WITHIN_MS = 10_000
const AGAIN = { firstMs: 1_000, maxMs: 30_000 }

const underWay = new Set<Promise<unknown>>()

/** Resolves when this process has no helper. If it ended before, the helper's container would stay. */
export const waitForHelpers = async (): Promise<void> => {
  while (underWay.size > 0) await Promise.allSettled(underWay)
}

/**
 * Runs a short-lived container of the node's image as root and without capabilities, unless `body` adds
 * some; gives the first line that it prints. `what` is a part of its name.
 */
export const runHelper: typeof runOnce = (...args) => {
  const running = runOnce(...args).finally(() => underWay.delete(running))
  underWay.add(running)
  return running
}

const runOnce = async (
  { docker, node, labels, signal }: HelperContext,
  what: string,
  { HostConfig, ...body }: Pick<ContainerCreate, 'Entrypoint' | 'Cmd' | 'HostConfig'>,
): Promise<string | undefined> => {
  const name = `serfnode-${what}-${node.id.slice(0, 12)}`
  const whole = {
    Image: node.image,
    User: '0:0',
    ...body,
    Labels: labels,
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      CapDrop: ['ALL'],
      SecurityOpt: ['no-new-privileges'],
      Tmpfs: { '/serfnode': 'size=4k' },
      ...HostConfig,
    },
  }
  const remove = (id: string) => docker.removeContainer(id, { force: true, volumes: true })
  const create = async (): Promise<string> => (await docker.createContainer(name, whole)).Id
  const id = await create().catch(async (error) => {
    if (!isDockerError(error, 'conflict')) throw error
    // Of an agent that was killed meanwhile.
    await remove(name)
    return create()
  })
  try {
    await docker.startContainer(id)
    return await readFirstLogLine(
      docker,
      id,
      AbortSignal.any([signal, AbortSignal.timeout(WITHIN_MS)]),
    )
  } finally {
    await remove(id).catch((error) => {
      if (!isDockerError(error)) throw error
      // The caller does not wait for an engine that is away. By its id: the next helper has the same name.
      if (error.retryable) void removeLater(() => remove(id), signal)
    })
  }
}

/** Tries for as long as that may help. Never rejects. */
const removeLater = async (remove: () => Promise<unknown>, signal: AbortSignal): Promise<void> => {
  for (let attempt = 0; ; attempt += 1) {
    await pause(backoffMs(attempt, AGAIN), signal)
    if (signal.aborted) return
    try {
      await remove()
      return
    } catch (error) {
      if (!isDockerError(error) || !error.retryable) return
    }
  }
}

const LONGEST = 4_096

/**
 * The first line that a container prints, on either stream; undefined when it ends without one or
 * when the signal aborts.
 */
export const readFirstLogLine = async (
  docker: Pick<Docker, 'logs'>,
  id: string,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const enough = new AbortController()
  let text = ''
  const either = AbortSignal.any([signal, enough.signal])
  for await (const { data } of docker.logs(id, { follow: true, signal: either })) {
    text += data.toString()
    if (!text.includes('\n') && text.length < LONGEST) continue
    enough.abort()
    break
  }
  const [line = ''] = text.split('\n')
  return line.trim() === '' ? undefined : line.slice(0, LONGEST).trim()
}
