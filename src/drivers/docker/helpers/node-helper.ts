/*
 * A node has no NET_ADMIN capability and cannot see its host's network. For what needs either, it
 * runs a short-lived helper container from its own image.
 */

import { backoffMs, deadlineSignal, pause } from '../../../lib/time.ts'
import type { Docker } from '../client.ts'
import type { ContainerCreate } from '../container-types.ts'
import { isDockerError } from '../errors.ts'
import { readFirstLogLine } from './first-log-line.ts'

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

const TIMEOUT_MS = 10_000
const REMOVE_BACKOFF = { firstMs: 1_000, maxMs: 30_000 }

const activeHelpers = new Set<Promise<unknown>>()

/**
 * Resolves when no helper runs. A process that exits earlier leaves the helper's container behind.
 */
export const waitForHelpers = async (): Promise<void> => {
  while (activeHelpers.size > 0) await Promise.allSettled(activeHelpers)
}

/**
 * Runs a helper as root, with only the capabilities that its `HostConfig` adds, and returns the
 * first line that it prints. `purpose` becomes part of the container's name.
 */
export const runNodeHelper: typeof runOnce = (...args) => {
  const running = runOnce(...args).finally(() => activeHelpers.delete(running))
  activeHelpers.add(running)
  return running
}

const runOnce = async (
  { docker, node, labels, signal }: HelperContext,
  purpose: string,
  { HostConfig, ...body }: Pick<ContainerCreate, 'Entrypoint' | 'Cmd' | 'HostConfig'>,
): Promise<string | undefined> => {
  const name = `serfnode-${purpose}-${node.id.slice(0, 12)}`
  const config = {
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
  const create = async (): Promise<string> => (await docker.createContainer(name, config)).Id
  const id = await create().catch(async (error) => {
    if (!isDockerError(error, 'conflict')) throw error
    // Left behind by an agent that was killed.
    await remove(name)
    return create()
  })
  try {
    await docker.startContainer(id)
    return await readFirstLogLine(docker, id, deadlineSignal(TIMEOUT_MS, signal))
  } finally {
    await remove(id).catch((error) => {
      if (!isDockerError(error)) throw error
      // Do not make the caller wait for the engine. Remove by id: the next helper reuses the name.
      if (error.retryable) void removeLater(() => remove(id), signal)
    })
  }
}

/** Retries while the error is retryable. Never rejects. */
const removeLater = async (remove: () => Promise<unknown>, signal: AbortSignal): Promise<void> => {
  for (let attempt = 0; ; attempt += 1) {
    await pause(backoffMs(attempt, REMOVE_BACKOFF), signal)
    if (signal.aborted) return
    try {
      await remove()
      return
    } catch (error) {
      if (!isDockerError(error) || !error.retryable) return
    }
  }
}
