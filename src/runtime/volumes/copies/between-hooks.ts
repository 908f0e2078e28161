// The consistency `hook`. `after` may release a lock, so it follows `before` whatever happens: a guard
// runs it if the node dies, and the journal has the node run it after a power cut.
import { parseReplicaId } from '../../../lib/replica-key.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import type { CopyHook } from '../../../spec/service/standby.ts'
import { readOutputTail } from '../../hooks/hook-error.ts'
import { LABEL } from '../../labels.ts'
import { listVolumeUsers, listWriters, VolumeCopyError, type VolumeEngine } from './copy-volumes.ts'
import { hasGuard, startGuard } from './guard.ts'
import { assertNoWriter } from './move-volumes.ts'

/** Keeps on disk that `after` has yet to run. */
export type HookJournal = { open(): Promise<void>; close(): void }

type HookRequest = {
  volumes: readonly string[]
  hook: CopyHook
  hookJournal?: HookJournal | undefined
}

const HOOK_TIMEOUT_MS = 3_600_000
const GUARD_SCRIPT = '/usr/lib/serfnode/volume/hook-guard'

export const betweenHooks = async (
  engine: VolumeEngine & { socket: string },
  { volumes, hook, hookJournal }: HookRequest,
  work: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> => {
  const container = await findHookContainer(engine, volumes, hook)
  if (!container) {
    if ((await listWriters(engine.docker, volumes)).length > 0) throw notRunningError(hook)
    await work()
    return assertNoWriter(engine, volumes)
  }
  const before = { container, name: 'before', cmd: hook.before, signal }
  if (!hook.after) return runHook(engine, before).then(work)

  const command = [GUARD_SCRIPT, container, JSON.stringify(hook.after)]
  // An abort must not set the guard off, because this node may still run `after` itself.
  const guard = await startGuard(engine, { purpose: 'hook', command }, new AbortController().signal)
  let mayStillRun = false
  const onCreated = async (execId: string): Promise<void> => {
    mayStillRun = true
    await new Promise((resolve) => guard.input.write(`${execId}\n`, resolve))
  }
  const onExit = (): void => {
    mayStillRun = false
  }
  await hookJournal
    ?.open()
    .catch((error: unknown) => guard.close().then(() => Promise.reject(error)))
  try {
    await runHook(engine, { ...before, onCreated, onExit })
    await work()
  } finally {
    // The engine cannot end `before`, so the guard waits for it.
    if (mayStillRun) guard.detach()
    else {
      await runHook(engine, { container, name: 'after', cmd: hook.after }).finally(guard.close)
      hookJournal?.close()
    }
  }
}

/** For a copy that did not get so far. */
export const runAfterHook = async (
  engine: VolumeEngine,
  volumes: readonly string[],
  hook: CopyHook,
): Promise<void> => {
  const container = await findHookContainer(engine, volumes, hook)
  if (!container) throw notRunningError(hook)
  if (hook.after) await runHook(engine, { container, name: 'after', cmd: hook.after })
}

const notRunningError = ({ service }: CopyHook): VolumeCopyError =>
  new VolumeCopyError(`${service} is not running, so its hook cannot run`)

/** Rejects while an earlier guard has yet to run `after`, which would release the lock of this copy. */
const findHookContainer = async (
  { docker }: VolumeEngine,
  volumes: readonly string[],
  { service }: CopyHook,
): Promise<string | undefined> => {
  const id = (await listVolumeUsers(docker, volumes)).find(
    ({ State, Labels }) =>
      State === 'running' && parseReplicaId(Labels[LABEL.replica] ?? '').service === service,
  )?.Id
  if (id && (await hasGuard(docker, 'hook', [id])))
    throw new VolumeCopyError('the hooks of an earlier copy are still running')
  return id
}

type HookRun = {
  container: string
  name: string
  cmd: readonly string[]
  signal?: AbortSignal
  onCreated?(execId: string): Promise<void>
  onExit?(): void
}

const runHook = async (
  { docker }: VolumeEngine,
  { container, name, cmd, signal, onExit, ...options }: HookRun,
): Promise<void> => {
  const deadline = deadlineSignal(HOOK_TIMEOUT_MS, signal)
  const { output, exitCode } = await docker.execStream(container, {
    ...options,
    cmd: [...cmd],
    signal: deadline,
  })
  const lines = await readOutputTail(output)
  if (deadline.aborted) throw new VolumeCopyError(`the hook "${name}" did not finish in time`)
  const code = await exitCode()
  onExit?.()
  if (code !== 0)
    throw new VolumeCopyError(
      `the hook "${name}" exited with code ${code}: “${lines.at(-1) ?? ''}”`,
    )
}
