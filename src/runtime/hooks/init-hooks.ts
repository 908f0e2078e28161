// Runs the `pre_start` hooks of a container that is about to start, each in an init container.
import type {
  ContainerCreate,
  ContainerSummary,
  HostConfig,
} from '../../drivers/docker/container-types.ts'
import { pause } from '../../lib/time.ts'
import type { InitHook } from '../../spec/service/hooks.ts'
import type { RuntimeDocker } from '../docker.ts'
import { createContainerWithFiles, updateContainerFiles } from '../files/container-files.ts'
import { findImage } from '../images/find-image.ts'
import { isAnonymousVolume, LABEL } from '../labels.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { DesiredContainer } from '../reconciler/task.ts'
import { listInitContainers, removeInitContainers } from '../remove-container.ts'
import {
  assertHookSucceeded,
  HookError,
  type HookResult,
  hookName,
  readOutputTail,
} from './hook-error.ts'
import type { HookCursor } from './hook-journal.ts'

export type InitRequest = {
  hooks: readonly InitHook[]
  container: ObservedContainer
  desired: DesiredContainer
}

/** Podman says `stopped` until it has cleaned up. */
const ENDED_STATES: readonly string[] = ['exited', 'dead', 'stopped']
const POLL_MS = 200
const TAIL_LINES = 40

/**
 * Rejects with HookError at the first hook that fails. An abort leaves the init container as it is,
 * and a later call waits for it again.
 */
export const runInitHooks = async (
  docker: RuntimeDocker,
  request: InitRequest,
  { cursor, signal }: { cursor: HookCursor; signal: AbortSignal },
): Promise<void> => {
  const { hooks, container } = request
  const { next, includesShared = false } = cursor.progress
  await cursor.save(cursor.progress)
  for (const [index, hook] of hooks.entries()) {
    if (index < next || !(hook.per_replica || includesShared)) continue
    signal.throwIfAborted()
    const result = await runInitContainer(docker, request, { hook, index }, signal)
    if (result.exitCode === 0) await cursor.save({ next: index + 1, includesShared })
    await removeInitContainers(docker, container.id)
    assertHookSucceeded(hookName('pre_start', index), result)
  }
  await removeInitContainers(docker, container.id)
  await cursor.save({ next: hooks.length, isDone: true })
}

const runInitContainer = async (
  docker: RuntimeDocker,
  request: InitRequest,
  step: { hook: InitHook; index: number },
  signal: AbortSignal,
): Promise<HookResult> => {
  const isResumable = ({ Labels, State }: ContainerSummary): boolean =>
    Labels[LABEL.hookIndex] === String(step.index) && State !== 'created'
  const existing = await listInitContainers(docker, request.container.id)
  const id = existing.find(isResumable)?.Id ?? (await startInitContainer(docker, request, step))
  for (; ; await pause(POLL_MS, signal)) {
    signal.throwIfAborted()
    const { State } = await docker.inspectContainer(id)
    if (!ENDED_STATES.includes(State.Status)) continue
    const lines = await readOutputTail(docker.logs(id, { tail: TAIL_LINES, signal })).catch(() => {
      // Some log drivers cannot be read.
      return []
    })
    signal.throwIfAborted()
    return { exitCode: State.ExitCode, lines }
  }
}

const startInitContainer = async (
  docker: RuntimeDocker,
  { container, desired }: InitRequest,
  { hook, index }: { hook: InitHook; index: number },
): Promise<string> => {
  await removeInitContainers(docker, container.id)
  const image = hook.image ? await findImage(docker, hook.image) : desired.body.Image
  if (image === undefined) {
    const message = `${hookName('pre_start', index)}: image ${hook.image?.image} is missing`
    throw new HookError('failed', message)
  }
  const files = (await desired.files?.()) ?? []
  // The init container gets the mounted files together with the replica's volumes.
  await updateContainerFiles(docker, container.id, files)
  const body = initContainerBody(hook, { index, image }, container, desired.body)
  const name = `${container.name}-pre-start-${container.id.slice(0, 6)}`
  const { Id } = await createContainerWithFiles(docker, name, body, files)
  for (const { name, ...options } of desired.networks ?? []) {
    await docker.connectNetwork(name, Id, options)
  }
  await docker.startContainer(Id)
  return Id
}

// The container in which a `pre_start` hook runs.

/**
 * As in Compose, it shares the volumes, the network and the variables of `replica`, which was
 * created from `body`. That includes its addresses, which are free while it does not run. Everything
 * else comes from the hook and its image.
 */
const initContainerBody = (
  { command, user, privileged, working_dir, environment = [] }: InitHook,
  { index, image }: { index: number; image: string },
  replica: Pick<ObservedContainer, 'id' | 'mounts'>,
  { Env = [], HostConfig = {}, NetworkingConfig }: ContainerCreate,
): ContainerCreate => {
  const overridden = new Set(environment.map(variableName))
  const borrowed = replica.mounts.flatMap(({ Name = '' }) => (isAnonymousVolume(Name) ? Name : []))
  return {
    Image: image,
    ...(command && { Cmd: [...command] }),
    ...(user && { User: user }),
    ...(working_dir && { WorkingDir: working_dir }),
    Env: [...Env.filter((entry) => !overridden.has(variableName(entry))), ...environment],
    Healthcheck: { Test: ['NONE'] },
    Labels: {
      [LABEL.helper]: 'pre_start',
      [LABEL.initOf]: replica.id,
      [LABEL.hookIndex]: String(index),
      [LABEL.volumes]: borrowed.join(','),
    },
    HostConfig: {
      ...networkSettings(HostConfig),
      ...(privileged && { Privileged: true }),
      VolumesFrom: [replica.id],
    },
    ...(NetworkingConfig && { NetworkingConfig }),
  }
}

const networkSettings = ({ NetworkMode, Dns, DnsSearch, DnsOptions }: HostConfig): HostConfig => ({
  ...(NetworkMode && { NetworkMode }),
  ...(Dns && { Dns }),
  ...(DnsSearch && { DnsSearch }),
  ...(DnsOptions && { DnsOptions }),
})

const variableName = (entry: string): string => entry.split('=', 1)[0] ?? ''
