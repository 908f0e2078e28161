// Sets Compose's containers aside, and brings them back. Both may be repeated from any point.

import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { deadlineSignal, pollUntil } from '../../lib/time.ts'
import { runExecHooks, runPreStop } from '../../runtime/hooks/exec-hooks.ts'
import { toHookLabel } from '../../runtime/hooks/hook-label.ts'
import { toObservedContainer } from '../../runtime/observed-container.ts'
import { DEFAULT_GRACE_S, ignoreNotFound } from '../../runtime/remove-container.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import type { OperationContext } from '../context.ts'
import { inStartOrder } from '../lifecycle/service-graph.ts'
import type { Journal, JournalEntry } from './journal.ts'
import { reconnect } from './restore-networks.ts'

type SetAsideDeps = Pick<OperationContext, 'err' | 'signal'> & {
  docker: Docker
  specs: Specs
  progress: Progress
}

const START_WAIT = { timeoutMs: 120_000, intervalMs: 250 }

const toStages = ({ containers }: Journal): JournalEntry[][] =>
  inStartOrder(
    containers,
    containers.map((entry) => ({ ...entry, name: entry.service })),
  )

/** Stops them, dependents first, so that not even a reboot starts them, and frees their names. */
export const setAside = async (journal: Journal, deps: SetAsideDeps): Promise<void> => {
  for (const stage of toStages(journal).reverse()) {
    deps.signal.throwIfAborted()
    deps.progress.update(`stopping Compose's ${stage.map(({ name }) => name).join(', ')}`)
    // An undo must not begin while a stop is under way.
    const results = await Promise.allSettled(
      stage.map((entry) => ignoreNotFound(stop(entry, deps))),
    )
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }
  deps.progress.done()
}

const stop = async (entry: JournalEntry, deps: SetAsideDeps): Promise<void> => {
  const { docker, specs, signal, err } = deps
  const { id, name, service, restartPolicy } = entry
  const container = await docker.inspectContainer(id)
  if (restartPolicy.Name !== 'no') await disableRestarts(docker, id)
  if (container.State.Paused) await docker.unpauseContainer(id)
  const resumed = container.State.Paused ? await docker.inspectContainer(id) : container
  const observed = { ...toObservedContainer(resumed), labels: toHookLabel(specs[service]?.hooks) }
  await runPreStop(docker, observed, { signal }).catch((error: unknown) => {
    signal.throwIfAborted()
    warn(err, `${name}: ${describeError(error)}`)
  })
  const timeoutS = specs[service]?.replace_timeout ?? observed.stopTimeoutS ?? DEFAULT_GRACE_S
  await docker.stopContainer(id, { timeoutS })
  await rename(docker, container, `${name}_compose_${id.slice(0, 6)}`)
}

/** An older Podman lacks the call, which must not pass for a container that is gone. */
const disableRestarts = (docker: Docker, id: string): Promise<void> =>
  docker.updateContainer(id, { RestartPolicy: { Name: 'no' } }).catch(async (cause: unknown) => {
    if (await inspectIfExists(docker, id))
      throw new Error('cannot turn off the restart policy of a container', { cause })
  })

const rename = async (docker: Docker, { Id, Name }: ContainerInspect, name: string) => {
  if (Name !== `/${name}`) await docker.renameContainer(Id, name)
}

/** Starts those that ran. One that fails does not keep the others down. Resolves to the problems. */
export const bringBack = async (journal: Journal, deps: SetAsideDeps): Promise<string[]> => {
  const problems: string[] = []
  const needed = journal.containers.flatMap(({ needs }) => needs)
  for (const stage of toStages(journal)) {
    deps.progress.update(`restoring Compose's ${stage.map(({ name }) => name).join(', ')}`)
    await Promise.all(
      stage.map((entry) =>
        restore(entry, needed.includes(entry.service), deps).catch((error: unknown) =>
          problems.push(`${entry.name}: ${describeError(error)}`),
        ),
      ),
    )
  }
  deps.progress.done()
  return problems
}

const restore = async (entry: JournalEntry, isNeeded: boolean, { docker, specs }: SetAsideDeps) => {
  const { id, name, service, restartPolicy, wasRunning } = entry
  const container = await docker.inspectContainer(id)
  await rename(docker, container, name)
  if (!container.State.Running) await reconnect(docker, container, entry)
  if ((container.HostConfig.RestartPolicy?.Name || 'no') !== restartPolicy.Name)
    await docker.updateContainer(id, { RestartPolicy: restartPolicy })
  if (!wasRunning || container.State.Running) return
  await docker.startContainer(id)
  const signal = deadlineSignal(START_WAIT.timeoutMs)
  await runExecHooks(docker, id, 'post_start', specs[service]?.hooks?.post_start ?? [], { signal })
  const hasStarted = async () =>
    (await docker.inspectContainer(id)).State.Health?.Status !== 'starting'
  if (isNeeded) await pollUntil(hasStarted, START_WAIT)
}
