// Replaces the containers of Docker Compose with replicas. They are removed only when the replicas
// are ready, and until then a failure brings them back.

import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { replicaKey } from '../../lib/replica-key.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { OperationContext } from '../context.ts'
import { downProject } from '../down/down-project.ts'
import { withNodeLock } from '../replace-node/node-lock.ts'
import { isComposeContainer, isOneOff } from './compose-containers.ts'
import {
  assertWithVolumes,
  checkPlacement,
  describeUnusedVolumes,
  markVolumes,
  unmarkVolumes,
} from './hand-over-volumes.ts'
import { type Journal, readJournal, removeJournal, writeJournal } from './journal.ts'
import { planJournal } from './plan-journal.ts'
import { restoreNetworks } from './restore-networks.ts'
import { bringBack, setAside } from './set-aside.ts'

type TakeOver = { project: string; specs: Specs; host: HostClient }

/** Stores the specs, calls `onStored`, and rejects unless the services get ready. */
type Deploy<Result> = (signal: AbortSignal, onStored: () => void) => Promise<Result>

export const takeOverProject = async <Result>(
  takeOver: TakeOver,
  deploy: Deploy<Result>,
  context: OperationContext,
): Promise<Result> => {
  const { project, specs, host } = takeOver
  const { docker } = host
  const deps = { ...context, docker, specs, progress: createProgress(context.err) }
  const { Image: image } = await docker.inspectContainer(host.id)
  const lock = { name: `${project}.project`, subject: `the project ${project}`, image }
  return withNodeLock(lock, deps, async () => {
    const journal = await survey(takeOver)
    // Another command has taken it over, while this one waited for the lock.
    if (journal.containers.length === 0) return deploy(context.signal, () => {})
    let result: Result
    try {
      await writeJournal(docker, { project, image }, journal)
      await markVolumes(docker, journal)
      await checkPlacement(project, journal, specs, host)
      await setAside(journal, deps)
      result = await deployWithLateAbort(deploy, context.signal)
      assertWithVolumes(journal, specs, listRemoteReplicas(await host.hosts()))
    } catch (error) {
      deps.progress.done()
      await giveBack(takeOver, journal, context)
      throw error
    }
    await finish(takeOver, journal, context)
    return result
  })
}

const survey = async ({ project, specs, host }: TakeOver): Promise<Journal> => {
  const all = await host.docker.listContainers({ all: true })
  const replaced = all.filter((each) => isComposeContainer(each, project) && !isOneOff(each))
  const [containers, networks, services] = await Promise.all([
    Promise.all(replaced.map(({ Id }) => host.docker.inspectContainer(Id))),
    host.docker.listNetworks(),
    host.services(),
  ])
  const deployed = services.flatMap((service) => (service.project === project ? service.name : []))
  return planJournal({ containers, networks, specs, deployed, earlier: readJournal(all, project) })
}

/** Ctrl-C takes effect once the node has the specs. Otherwise they could arrive after the undo. */
const deployWithLateAbort = async <Result>(deploy: Deploy<Result>, signal: AbortSignal) => {
  signal.throwIfAborted()
  const late = new AbortController()
  const abort = (): void => late.abort(signal.reason)
  try {
    return await deploy(late.signal, () =>
      signal.aborted ? abort() : signal.addEventListener('abort', abort),
    )
  } catch (error) {
    // Its hint is about replicas that the undo removes.
    if (error instanceof CommandError && error.code === 'failed')
      throw new CommandError('failed', error.message, { cause: error.cause })
    throw error
  } finally {
    signal.removeEventListener('abort', abort)
  }
}

const listRemoteReplicas = ({ self, replicas }: PlacementView): string[] =>
  replicas.filter(({ host = self }) => host !== self).map(replicaKey)

const giveBack = async (
  { project, specs }: TakeOver,
  journal: Journal,
  context: OperationContext,
): Promise<void> => {
  const { err } = context
  err.line(`giving ${project} back to Docker Compose`)
  try {
    await undoTakeOver(project, journal, specs, context)
    err.line(`Docker Compose has ${project} as before`)
  } catch (error) {
    warn(err, `could not give ${project} back: ${describeError(error)}`)
    warn(
      err,
      `${project} may be down, but all volumes are kept; to go on: ${commandPrefix(context)} up --take-over`,
    )
  }
}

const finish = async (
  { project, specs, host: { docker } }: TakeOver,
  journal: Journal,
  context: OperationContext,
): Promise<void> => {
  const { err } = context
  for (const { id } of journal.containers)
    await ignoreNotFound(docker.removeContainer(id, { force: true }))
  for (const line of await describeUnusedVolumes(docker, journal, specs, commandPrefix(context)))
    warn(err, line)
  await removeJournal(docker, project)
  if (!err.hidesProgress) err.line(`took over ${project} from Docker Compose`)
}

/**
 * Gives the project back to Compose, also after Ctrl-C. Unlike with an `UndoLog`, a step that fails
 * ends it: Compose's containers must not start while a replica may still write to their volumes.
 */
export const undoTakeOver = async (
  project: string,
  journal: Journal,
  specs: Specs,
  interrupted: OperationContext,
): Promise<void> => {
  const context = { ...interrupted, signal: new AbortController().signal }
  const docker = await context.docker()
  for (const { id, name } of journal.containers) {
    // Then only our marker leads to its anonymous volumes.
    if (!(await inspectIfExists(docker, id)))
      throw new CommandError('not-found', `its container ${name} has been removed`)
  }
  const { deployed } = journal
  const selectAdded = (all: readonly string[]) => all.filter((name) => !deployed.includes(name))
  const select = deployed.length > 0 ? selectAdded : undefined
  await downProject({ name: project, select }, { services: [] }, context)
  await restoreNetworks(docker, journal)
  const progress = createProgress(context.err)
  const problems = await bringBack(journal, { ...context, docker, specs, progress })
  if (problems.length > 0) throw new CommandError('failed', problems.join('; '))
  await unmarkVolumes(docker, journal)
  await removeJournal(docker, project)
}
