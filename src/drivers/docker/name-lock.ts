import type { Docker } from './client.ts'
import { isDockerError } from './errors.ts'
import { createHelper } from './helpers/lifecycle.ts'

type NameLockOptions = {
  /** The name of the lock container. */
  name: string
  image: string
  /** Labels that identify the lock container, whoever holds it. */
  labels: Record<string, string>
  /** The label that identifies the holder. */
  holder: { label: string; id: string }
  /** A lock that is older than this counts as abandoned by a killed holder. */
  maxAgeMs: number
  now(): number
  /** Called if the lock cannot be removed after use. It later counts as abandoned. */
  onReleaseError(error: unknown): void
}

type LockClient = Pick<Docker, 'createContainer' | 'listContainers' | 'removeContainer'>

/**
 * Runs `action` under an engine-wide lock. Returns false if another process holds it. The lock is a
 * container that is created but never started, since the engine gives a name to only one container.
 */
export const withNameLock = async (
  docker: LockClient,
  options: NameLockOptions,
  action: () => Promise<void>,
): Promise<boolean> => {
  const id = await takeLock(docker, options)
  if (id === undefined) return false
  try {
    await action()
  } finally {
    await removeLock(docker, id).catch(options.onReleaseError)
  }
  return true
}

const removeLock = (docker: LockClient, id: string): Promise<void> =>
  docker.removeContainer(id, { force: true, volumes: true })

const takeLock = async (
  docker: LockClient,
  { name, image, labels, holder, maxAgeMs, now }: NameLockOptions,
): Promise<string | undefined> => {
  try {
    const Labels = { ...labels, [holder.label]: holder.id }
    return await createHelper(docker, { name, config: { Image: image, Labels } })
  } catch (error) {
    if (!isDockerError(error, 'conflict')) throw error
  }
  const filters = Object.entries(labels).map(([label, value]) => `${label}=${value}`)
  const [lock] = await docker.listContainers({ all: true, labels: filters })
  const isAbandoned =
    lock !== undefined &&
    (lock.Labels[holder.label] === holder.id || now() - lock.Created * 1000 > maxAgeMs)
  // Remove it by id, so that a lock that another process has just taken is never removed.
  if (isAbandoned) await removeLock(docker, lock.Id)
  return undefined
}
