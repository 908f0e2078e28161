// The Docker calls behind each step. Every step is safe to repeat, because the next observation
// decides what follows.
import { hasCause } from '../../drivers/docker/causes.ts'
import { findEngineHint } from '../../drivers/docker/diagnose.ts'
import { describeError } from '../../lib/errors.ts'
import type { RuntimeDocker } from '../docker.ts'
import { updateContainerFiles } from '../files/container-files.ts'
import { isFileMount } from '../files/file-volume.ts'
import { ensureImage, staleImageWarning } from '../images/ensure-image.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { DEFAULT_GRACE_S, ignoreNotFound, stopAndRemoveContainer } from '../remove-container.ts'
import { markLeftoverVolumes } from '../volumes/leftover-volumes.ts'
import { SHARED_DIR } from '../volumes/owned-volumes.ts'
import { createTaskContainer } from './create-container.ts'
import type { ReconcileStep } from './plan-types.ts'
import type { Task, TaskOwner } from './task.ts'
import type { ActiveStep } from './tracked-task.ts'

/**
 * Gives a child without data its network back within 5 s of the node, unless it sets a longer
 * grace.
 */
const REATTACH_GRACE_S = 2

/** How long a registry may be silent when there is a local image to fall back on. */
const REGISTRY_IDLE_MS = 10_000

export type StepContext = {
  docker: RuntimeDocker
  owner: TaskOwner
  /** The image was present at the last check, and no container has been created from it since. */
  isImageReady: boolean
  /** The task's container as it was last observed. A user may have removed it since. */
  lastContainer?: ObservedContainer | undefined
  signal: AbortSignal
  onState: (state: ActiveStep['state']) => void
  onImageReady: () => void
  /** Replaces the warning of a topic, or clears it. */
  onWarning: (topic: 'image' | 'create' | 'volumes' | 'me.json' | 'files', warning?: string) => void
  /** Called before we stop a container, so that its events are not taken for manual actions. */
  onStopping: (containerId: string) => void
  /** Runs the container's `pre_stop` hooks. Rejects only on abort. */
  preStop: (container: ObservedContainer) => Promise<void>
}

type StepOf<Type> = Extract<ReconcileStep, { type: Type }>

export const executeStep = async (step: ReconcileStep, context: StepContext): Promise<void> => {
  switch (step.type) {
    case 'create':
      return create(step, context)
    case 'start':
      await step.task.waitForPorts?.(step.container.id, context.signal)
      await prepareStart(step, context)
      return context.docker.startContainer(step.container.id)
    case 'refresh-image':
      return refreshImage(step.task, context)
    case 'restart-unhealthy':
      return restart(step, DEFAULT_GRACE_S, context)
    case 'reattach':
      return restart(step, reattachGraceS(step.container), context)
    case 'stop':
      return stop(step.container, context)
    case 'discard':
    case 'remove':
      return remove(step.container, context)
  }
}

const create = async (
  { task, desired, replaces }: StepOf<'create'>,
  context: StepContext,
): Promise<void> => {
  const { docker, owner, lastContainer, signal } = context
  if (!context.isImageReady) {
    const onPull = () => context.onState('pulling')
    context.onWarning('image', await ensureImage(docker, task, { signal, onPull }))
    context.onImageReady()
  }
  // A user has removed the container. `docker rm` leaves its volumes behind; `docker rm -v` does
  // not.
  if (replaces.length === 0 && lastContainer) {
    await markLeftoverVolumes(docker, lastContainer, { scope: owner.volumeScope })
  }
  signal.throwIfAborted()
  // The old container keeps running until the engine has accepted the new one.
  const warnings = await createTaskContainer(docker, { task, desired, owner, replaces })
  context.onWarning('create', joinWarnings(warnings.engine))
  context.onWarning('volumes', joinWarnings(warnings.volumes))
  for (const replaced of replaces) {
    signal.throwIfAborted()
    await remove(replaced, context)
  }
  context.onState('starting')
}

/** A failed pull is only a warning, because the task can run with the local image. */
const refreshImage = async ({ image }: Task, context: StepContext): Promise<void> => {
  const { docker, signal } = context
  context.onState('pulling')
  const warning = await docker
    .pullImage(image, { signal, idleTimeoutMs: REGISTRY_IDLE_MS })
    .then(() => undefined, staleImageWarning)
  signal.throwIfAborted()
  context.onWarning('image', warning)
  context.onImageReady()
}

const restart = async (
  step: StepOf<'reattach' | 'restart-unhealthy'>,
  defaultGraceS: number,
  context: StepContext,
): Promise<void> => {
  const { id, stopTimeoutS = defaultGraceS } = step.container
  context.onStopping(id)
  await context.preStop(step.container)
  await prepareStart(step, context)
  await context.docker.restartContainer(id, { timeoutS: stopTimeoutS })
}

const stop = async (container: ObservedContainer, context: StepContext): Promise<void> => {
  const { id, stopTimeoutS = reattachGraceS(container) } = container
  context.onState('stopping')
  context.onStopping(id)
  await context.preStop(container)
  await ignoreNotFound(context.docker.stopContainer(id, { timeoutS: stopTimeoutS }))
}

const remove = async (container: ObservedContainer, context: StepContext): Promise<void> => {
  context.onState('stopping')
  context.onStopping(container.id)
  await context.preStop(container)
  await stopAndRemoveContainer(context.docker, container, { scope: context.owner.volumeScope })
}

/** Writes the task's files. Unlike /me.json, they are required for the start. */
const prepareStart = async (
  { task, container }: { task: Task; container: ObservedContainer },
  context: StepContext,
): Promise<void> => {
  await writeMeFile(task, container, context)
  try {
    await refreshFiles(task, container, context)
    context.onWarning('files')
  } catch (error) {
    // A container that has run got its files before an update gave the engine this fault.
    if (!hasCause(error, 'mount-below-link') || container.status === 'created') throw error
    context.onWarning('files', `keeps its earlier files: ${findEngineHint(error)}`)
  }
  context.signal.throwIfAborted()
}

const refreshFiles = async (
  task: Task,
  container: ObservedContainer,
  { docker }: StepContext,
): Promise<void> => {
  // A container of an earlier version keeps the configs and secrets that it has.
  if (task.desired?.files && task.desired.specHash === container.specHash) {
    await updateContainerFiles(docker, container.id, await task.desired.files())
  }
  const rendered = (await task.renderedFiles?.()) ?? []
  if (rendered.length > 0) await docker.writeFiles(container.id, '/', [...rendered])
}

/**
 * The engine writes the file, so the image needs no shell. A read-only container goes without it.
 */
export const writeMeFile = async (
  { meDocument }: Task,
  { id }: ObservedContainer,
  { docker, onWarning }: Pick<StepContext, 'docker' | 'onWarning'>,
): Promise<void> => {
  if (!meDocument) return
  try {
    const content = `${JSON.stringify(meDocument(await docker.inspectContainer(id)))}\n`
    await docker.writeFiles(id, '/', [{ name: 'me.json', content, mode: 0o644 }])
    onWarning('me.json')
  } catch (error) {
    onWarning('me.json', `has no /me.json: ${describeError(error)}`)
  }
}

const reattachGraceS = (container: ObservedContainer): number =>
  mayWriteData(container) ? DEFAULT_GRACE_S : REATTACH_GRACE_S

/** Such a container gets the full grace: killing a database while it shuts down can corrupt it. */
const mayWriteData = ({ mounts }: ObservedContainer): boolean =>
  mounts.some((mount) => mount.RW && mount.Destination !== SHARED_DIR && !isFileMount(mount))

const joinWarnings = (warnings: readonly string[]): string | undefined =>
  warnings.length > 0 ? warnings.join('; ') : undefined
