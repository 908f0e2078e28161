// One command at a time may change a node. The lock is a container, since the engine gives a name
// to only one. It runs for as long as the command holds its stdin, so a killed command releases it.

import type { ContainerCreate, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { createHelper, removeHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { pollUntil } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import type { NodeSession } from './session.ts'

const HEARTBEAT_MS = 5_000
/** A network connection can break without being closed. */
const MAX_SILENCE_S = 30
const HOLD_LOCK = embedScript('./hold-lock.bash', import.meta.url)
/** A lock that does not run for this long belongs to a command that was killed before its start. */
const MAX_IDLE_MS = 3_000
const WAIT = { timeoutMs: 600_000, intervalMs: 100 }

/** `name` is the node's, and `image` any node image on the engine. `subject` is for messages. */
type NodeLock = { name: string; image: string; subject?: string }
type LockSession = Pick<NodeSession, 'docker' | 'progress' | 'signal'>

export const withNodeLock = async <T>(
  lock: NodeLock,
  session: LockSession,
  action: () => Promise<T>,
): Promise<T> => {
  const release = await acquire(lock, session)
  try {
    return await action()
  } finally {
    await release()
  }
}

const acquire = async (lock: NodeLock, { docker, progress, signal }: LockSession) => {
  const { name, image, subject = `the node ${name}` } = lock
  const lockName = `serfnode-lock-${name}`
  let idle: { id: string; since: number } | undefined
  const attempt = async () => {
    const other = await inspectIfExists(docker, lockName)
    if (!other) return tryLock(docker, lockName, image)
    if (other.Config.Labels[LABEL.helper] !== 'lock')
      throw nameTakenError(`lock ${subject}`, lockName)
    if (other.State.Running) {
      progress.update(`waiting for another command that is changing ${subject}`)
      return undefined
    }
    if (idle?.id !== other.Id) idle = { id: other.Id, since: performance.now() }
    // Without force, so that a lock that has just started stays.
    if (performance.now() - idle.since > MAX_IDLE_MS)
      await ignoreNotFound(docker.removeContainer(other.Id, { volumes: true })).catch(
        ignoreConflict,
      )
    return undefined
  }
  const release = await pollUntil(attempt, { ...WAIT, signal })
  if (release) return release
  signal.throwIfAborted()
  throw new CommandError('conflict', `another command is still changing ${subject}`, {
    hint: 'run this again when that command has ended',
  })
}

/** Resolves to the function that releases the lock, or to undefined if another command has won. */
const tryLock = async (docker: Docker, name: string, image: string) => {
  const id = await createHelper(docker, { name, config: lockConfig(image) }).catch(ignoreConflict)
  if (!id) return undefined
  // Not the command's signal: after Ctrl-C, the undo still needs the lock.
  const held = new AbortController()
  let heartbeat: NodeJS.Timeout | undefined
  const release = async (): Promise<void> => {
    clearInterval(heartbeat)
    await removeHelper(docker, id, { removesVolumes: true }).catch(() => {
      // It also ends with its stdin.
    })
    held.abort()
  }
  try {
    const options = { stdin: true, tty: false, signal: held.signal }
    const { input } = await docker.attachContainer(id, options)
    input.on('error', () => clearInterval(heartbeat))
    heartbeat = setInterval(() => input.write('\n'), HEARTBEAT_MS).unref()
    await docker.startContainer(id)
    return release
  } catch (error) {
    await release()
    // Another command took it for abandoned.
    return isDockerError(error, 'not-found') ? undefined : ignoreConflict(error)
  }
}

const ignoreConflict = (error: unknown): undefined => {
  if (!isDockerError(error, 'conflict')) throw error
}

const lockConfig = (image: string): ContainerCreate =>
  helperConfig({
    Image: image,
    Entrypoint: ['bash', '-c', HOLD_LOCK, 'bash', `${MAX_SILENCE_S}`],
    Labels: { [LABEL.helper]: 'lock' },
    OpenStdin: true,
    StdinOnce: true,
    // Podman stops a container before it removes it, and PID 1 would ignore SIGTERM.
    StopSignal: 'SIGKILL',
    HostConfig: { AutoRemove: true, NetworkMode: 'none' },
  })

export const nameTakenError = (operation: string, name: string): CommandError =>
  new CommandError('exists', `${operation}: another container is named ${name}`, {
    hint: `rename or remove it: docker rename ${name} OTHER`,
  })
