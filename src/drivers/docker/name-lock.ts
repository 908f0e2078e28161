import type { Docker } from './client.ts'
import { isDockerError } from './errors.ts'

export type NameLockOptions = {
  /** The name of the container that is the lock. */
  name: string
  image: string
  /** By which the lock's container is found, whoever holds it. */
  labels: Record<string, string>
  /** The label that says who holds it. */
  holder: { label: string; id: string }
  /** Whoever holds it for longer was killed meanwhile. */
  mostMs: number
  now(): number
  /** The lock could not be removed after use; it counts as abandoned later. */
  onLeftOver(error: unknown): void
}

type Locking = Pick<Docker, 'createContainer' | 'listContainers' | 'removeContainer'>

/**
 * Runs `act` while nobody else on this engine does; false when somebody else holds the lock. The lock is
 * a container that is created and never started: the engine gives a name to one container only.
 */
export const withNameLock = async (
  docker: Locking,
  options: NameLockOptions,
  act: () => Promise<void>,
): Promise<boolean> => {
  const id = await takeLock(docker, options)
  if (id === undefined) return false
  try {
    await act()
  } finally {
    await removeLock(docker, id).catch(options.onLeftOver)
  }
  return true
}

const removeLock = (docker: Locking, id: string): Promise<void> =>
  docker.removeContainer(id, { force: true, volumes: true })

const takeLock = async (
  docker: Locking,
  { name, image, labels, holder, mostMs, now }: NameLockOptions,
): Promise<string | undefined> => {
  try {
    const Labels = { ...labels, [holder.label]: holder.id }
    return (await docker.createContainer(name, { Image: image, Labels })).Id
  } catch (error) {
    if (!isDockerError(error, 'conflict')) throw error
  }
  const filters = Object.entries(labels).map(([label, value]) => `${label}=${value}`)
  const [held] = await docker.listContainers({ all: true, labels: filters })
  const isAbandoned =
    held !== undefined &&
    (held.Labels[holder.label] === holder.id || now() - held.Created * 1000 > mostMs)
  // By its id, so that a lock that somebody has just taken is never removed.
  if (isAbandoned) await removeLock(docker, held.Id)
  return undefined
}
