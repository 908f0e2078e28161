import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { describeError } from '../../lib/errors.ts'
import { childDocument } from '../children/documents.ts'
import type { RuntimeDocker } from '../docker.ts'
import { ensureImage } from '../images/ensure-image.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { DEFAULT_GRACE_S, stopAndRemoveContainer } from '../remove-container.ts'
import { markLeftoverVolumes } from '../volumes/leftover-volumes.ts'
import { nodeVolumeScope, SHARED_DIR } from '../volumes/owned-volumes.ts'
import { createTaskContainer } from './create-container.ts'
import type { ReconcileStep } from './plan.ts'
import type { ActiveStep } from './task.ts'

/** A child without data has its network back within 5 s of the node's, unless it asks for more itself. */
const REATTACH_GRACE_S = 2

/** How long a registry may say nothing while there is an image to go on with. */
const REGISTRY_MS = 10_000

export type StepContext = {
  docker: RuntimeDocker
  /** Absent: they are told nothing of their node. */
  memberId?: string | undefined
  own: ContainerInspect
  /** What the child gets before each start, by paths from the root. */
  files: () => Promise<readonly FileToWrite[]>
  /** The image was there when it was last asked for, and nothing was made of it yet. */
  imageReady: boolean
  /** The child's container as it was last seen, which somebody may have removed since. */
  last?: ObservedContainer | undefined
  signal: AbortSignal
  onState: (state: ActiveStep['state']) => void
  onImage: () => void
  /** The warning of a topic, replacing the one before. */
  onWarning: (topic: 'image' | 'create' | 'volumes' | 'me.json', warning?: string) => void
  /** From here on what befalls the container is our doing. */
  onHand: (id: string) => void
}

/** Does the step. Each is safe to repeat: the engine's list decides what comes next. */
export const executeStep = async (step: ReconcileStep, context: StepContext): Promise<void> => {
  switch (step.type) {
    case 'create':
      return create(step, context)
    case 'start':
      await writeMe(step.container, context)
      await writeGiven(step.container, context)
      context.signal.throwIfAborted()
      return context.docker.startContainer(step.container.id)
    case 'renew':
      return renew(step, context)
    case 'revive':
    case 'reattach': {
      const { id } = step.container
      const isQuick = step.type === 'reattach' && !mayWrite(step.container)
      const usualS = isQuick ? REATTACH_GRACE_S : DEFAULT_GRACE_S
      const { stopTimeoutS = usualS } = step.container
      context.onHand(id)
      await writeMe(step.container, context)
      await writeGiven(step.container, context)
      context.signal.throwIfAborted()
      return context.docker.restartContainer(id, { timeoutS: stopTimeoutS })
    }
    case 'remove':
      context.onState('stopping')
      context.onHand(step.container.id)
      return stopAndRemoveContainer(context.docker, step.container, {
        home: nodeVolumeScope(context.own),
      })
  }
}

const create = async (
  { settings, wanted, replaces }: Extract<ReconcileStep, { type: 'create' }>,
  { docker, own, last, signal, ...context }: StepContext,
): Promise<void> => {
  if (!context.imageReady) {
    const onPull = () => context.onState('pulling')
    const warning = await ensureImage(docker, settings, { signal, onPull })
    context.onWarning('image', warning)
    context.onImage()
  }
  const home = nodeVolumeScope(own)
  // `docker rm` leaves the volumes, `docker rm -v` does not.
  if (replaces.length === 0 && last) await markLeftoverVolumes(docker, last, { home })
  signal.throwIfAborted()
  // The old container runs on until the engine has taken the new one.
  const made = await createTaskContainer(docker, { settings, wanted, own, replaces })
  context.onWarning('create', textOf(made.warnings))
  context.onWarning('volumes', textOf(made.leftWarnings))
  for (const old of replaces) {
    signal.throwIfAborted()
    context.onState('stopping')
    context.onHand(old.id)
    await stopAndRemoveContainer(docker, old, { home })
  }
  context.onState('starting')
}

/** Asks the registry, for which a child that could run must not wait long. */
const renew = async (
  { settings }: Extract<ReconcileStep, { type: 'renew' }>,
  { docker, signal, onState, onImage, onWarning }: StepContext,
): Promise<void> => {
  onState('pulling')
  const pulled = docker.pullImage(settings.image, { signal, quietMs: REGISTRY_MS })
  const warning = await pulled.then(
    () => undefined,
    (error: unknown) => `uses the image that is here: ${describeError(error)}`,
  )
  signal.throwIfAborted()
  onWarning('image', warning)
  onImage()
}

/** Without them the child must not start. */
const writeGiven = async (
  { id }: ObservedContainer,
  { docker, files }: StepContext,
): Promise<void> => {
  const given = await files()
  if (given.length > 0) await docker.writeFiles(id, '/', [...given])
}

/** A database that is killed while it ends may be damaged. */
const mayWrite = ({ mounts }: ObservedContainer): boolean =>
  mounts.some(({ RW, Destination }) => RW && Destination !== SHARED_DIR)

const textOf = (warnings: readonly string[]): string | undefined =>
  warnings.length > 0 ? warnings.join('; ') : undefined

/** The engine writes it, so the child's image needs no shell; a read-only one goes without. */
export const writeMe = async (
  { id }: ObservedContainer,
  {
    docker,
    memberId,
    own,
    onWarning,
  }: Pick<StepContext, 'docker' | 'memberId' | 'own' | 'onWarning'>,
): Promise<void> => {
  if (memberId === undefined) return
  try {
    const child = await docker.inspectContainer(id)
    const content = `${JSON.stringify(childDocument(memberId, child, own))}\n`
    await docker.writeFiles(id, '/', [{ name: 'me.json', content, mode: 0o644 }])
    onWarning('me.json')
  } catch (error) {
    onWarning('me.json', `has no /me.json: ${describeError(error)}`)
  }
}
