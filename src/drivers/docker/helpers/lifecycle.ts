// Creates, starts, reads and removes helpers: the containers that Serfnode runs for its own purposes.
import type { Docker } from '../client.ts'
import type { ContainerCreate, ContainerInspect } from '../container-types.ts'
import { isDockerError } from '../errors.ts'

type Creator = Pick<Docker, 'createContainer' | 'removeContainer'>
type Starter = Creator & Pick<Docker, 'startContainer'>

export type HelperDocker = Starter & Pick<Docker, 'logs'>

type Removal = {
  /**
   * Removes its anonymous volumes with it. Not for a helper that mounts those of other containers:
   * Podman would delete them too.
   */
  removesVolumes?: boolean
}

type Helper = Removal & {
  /** By default the engine chooses one. */
  name?: string
  config: ContainerCreate
  /**
   * If the name is taken. `replace`: by a helper that a killed process has left behind. A function
   * returns the id of the container to use instead, or throws.
   */
  onConflict?: 'replace' | ((error: unknown) => Promise<string>)
}

type TemporaryHelper = Helper & {
  /** By default the error is thrown. */
  onRemoveError?: (error: unknown, id: string) => void
}

type LastingHelper = Helper & {
  untilReady?: (id: string) => Promise<void>
  /** By default a helper that fails to start is removed. `AutoRemove` applies only once it has run. */
  staysAfter?: (error: unknown) => boolean
}

/** Returns its id. */
export const createHelper = async (docker: Creator, helper: Helper): Promise<string> => {
  const { name = '', config, onConflict } = helper
  const create = async (): Promise<string> => (await docker.createContainer(name, config)).Id
  return create().catch(async (error: unknown) => {
    if (!onConflict || !isDockerError(error, 'conflict')) throw error
    if (onConflict !== 'replace') return onConflict(error)
    await removeHelper(docker, name, helper)
    return create()
  })
}

/** A conflict means that the engine is already removing it. */
export const removeHelper = async (
  docker: Pick<Docker, 'removeContainer'>,
  id: string,
  { removesVolumes }: Removal = {},
): Promise<void> => {
  try {
    await docker.removeContainer(id, { force: true, ...(removesVolumes && { volumes: true }) })
  } catch (error) {
    if (!isDockerError(error, 'not-found') && !isDockerError(error, 'conflict')) throw error
  }
}

/** Creates a helper for the duration of `use`, without starting it. */
export const withHelper = async <Result>(
  docker: Creator,
  helper: TemporaryHelper,
  use: (id: string) => Promise<Result>,
): Promise<Result> => {
  const id = await createHelper(docker, helper)
  try {
    return await use(id)
  } finally {
    await removeHelper(docker, id, helper).catch((error: unknown) => {
      if (!helper.onRemoveError) throw error
      helper.onRemoveError(error, id)
    })
  }
}

/** Runs a helper for the duration of `use`. */
export const runHelper = <Result>(
  docker: Starter,
  helper: TemporaryHelper,
  use: (id: string) => Promise<Result>,
): Promise<Result> =>
  withHelper(docker, helper, async (id) => {
    await docker.startContainer(id)
    return use(id)
  })

/** Starts a helper that keeps running, and returns its id. */
export const startHelper = async (docker: Starter, helper: LastingHelper): Promise<string> => {
  const id = await createHelper(docker, helper)
  try {
    await docker.startContainer(id)
    await helper.untilReady?.(id)
    return id
  } catch (error) {
    if (helper.staysAfter?.(error)) throw error
    await removeHelper(docker, id, helper).catch(() => {
      // The caller needs to know why it did not start.
    })
    throw error
  }
}

type NamedHelper = Removal & {
  /** The container that has the helper's name. */
  existing: ContainerInspect | undefined
  isOwn(labels: Readonly<Record<string, string>>): boolean
  nameTakenError(): Error
  /** Whether it is up to date and runs. It may be started for that. */
  tryKeep(existing: ContainerInspect): boolean | Promise<boolean>
  start(): Promise<string>
}

/** Keeps, replaces or starts a helper with a fixed name. A user's container is never touched. */
export const ensureHelper = async (
  docker: Pick<Docker, 'inspectContainer' | 'removeContainer'>,
  helper: NamedHelper,
): Promise<ContainerInspect> => {
  const { existing } = helper
  if (existing) {
    if (!helper.isOwn(existing.Config.Labels)) throw helper.nameTakenError()
    if (await helper.tryKeep(existing))
      return existing.State.Running ? existing : docker.inspectContainer(existing.Id)
    await removeHelper(docker, existing.Id, helper)
  }
  return docker.inspectContainer(await helper.start())
}

const MAX_LINE_LENGTH = 4_096

/** The first line on either stream. Undefined if it exits without one, or if the signal aborts. */
export const readFirstLogLine = async (
  docker: Pick<Docker, 'logs'>,
  id: string,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const stop = new AbortController()
  let text = ''
  const following = AbortSignal.any([signal, stop.signal])
  for await (const { data } of docker.logs(id, { follow: true, signal: following })) {
    text += data.toString()
    if (!text.includes('\n') && text.length < MAX_LINE_LENGTH) continue
    stop.abort()
    break
  }
  const [line = ''] = text.split('\n')
  return line.trim() === '' ? undefined : line.slice(0, MAX_LINE_LENGTH).trim()
}
