/*
 * A node has no NET_ADMIN capability and cannot see its host's network. For what needs either, it
 * runs a short-lived helper container from its own image.
 */

import { backoffMs, deadlineSignal, pause } from '../../../lib/time.ts'
import type { ContainerCreate } from '../container-types.ts'
import { isDockerError } from '../errors.ts'
import { helperConfig } from './helper-config.ts'
import { type HelperDocker, readFirstLogLine, removeHelper, runHelper } from './lifecycle.ts'

export type HelperContext = {
  docker: HelperDocker
  /** The node's container. */
  node: { id: string; image: string }
  labels: Record<string, string>
  signal: AbortSignal
  /** How long to wait for its first line. */
  timeoutMs?: number
}

const TIMEOUT_MS = 10_000
const REMOVE_BACKOFF = { firstMs: 1_000, maxMs: 30_000 }

const activeHelpers = new Set<Promise<unknown>>()

/** Resolves when no helper runs. A process that exits earlier leaves its container behind. */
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
  { docker, node, labels, signal, timeoutMs = TIMEOUT_MS }: HelperContext,
  purpose: string,
  body: Pick<ContainerCreate, 'Entrypoint' | 'Cmd' | 'HostConfig'>,
): Promise<string | undefined> => {
  const helper = {
    name: `serfnode-${purpose}-${node.id.slice(0, 12)}`,
    config: helperConfig({ Image: node.image, User: '0:0', ...body, Labels: labels }),
    removesVolumes: true,
    onConflict: 'replace' as const,
    onRemoveError: (error: unknown, id: string): void => {
      if (!isDockerError(error)) throw error
      // Do not make the caller wait for the engine. Remove by id: the next helper reuses the name.
      if (error.retryable) void removeLater(() => removeHelper(docker, id, helper), signal)
    },
  }
  return runHelper(docker, helper, (id) =>
    readFirstLogLine(docker, id, deadlineSignal(timeoutMs, signal)),
  )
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
