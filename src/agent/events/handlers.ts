import type { LocalNodeState } from '../../cluster/catalog/local-node-state.ts'
import { encodeTags } from '../../cluster/catalog/tags.ts'
import { maxAnswerBytes } from '../../events/bus/limits.ts'
import type { EventHandlers, HandlerResult } from '../../events/bus/types.ts'
import type { HandlerReport, ModuleClient } from '../../events/handlers/dispatcher.ts'
import { type DeclaredHandler, findHandlers } from '../../events/handlers/find-handlers.ts'
import { writeReports } from '../../events/handlers/write-reports.ts'
import { deferred } from '../../lib/async.ts'
import type { HandlerSettings } from '../../spec/types.ts'
import type { HandlerAssignment, ProjectHandlers } from '../host/projects/project-handlers.ts'
import { HANDLER_DIRS, HANDLERS_DIR, HANDLERS_FILE, MODULE_HOST } from '../node/paths.ts'
import type { StatusFile } from '../node/status.ts'
import type { NodeContext } from '../wiring/node-context.ts'

type NodeHandlersOptions = Pick<NodeContext, 'settings' | 'boot' | 'log' | 'signal'> & {
  localNode: LocalNodeState
  /** The Docker socket, for handlers that request it. */
  socketPath: string | undefined
  /** The API that handler modules can call. Not used before the first event. */
  client: ModuleClient
  /** Whether the child with this name is a replica of the project. */
  isReplicaOf(project: string, child: string): boolean
  /** Receives warnings about handlers that cannot run. */
  status: StatusFile
  onHandled(eventId: string, handled: HandlerResult): void
}

export type NodeHandlers = EventHandlers & {
  /** On a host: sets the handlers of the Compose projects. */
  assign(assignment: HandlerAssignment): void
  report(): HandlerReport[]
  settle(ms: number): Promise<void>
  /** Runs until the signal aborts, and resolves when all handler processes have exited. */
  run(): Promise<void>
}

const NO_HANDLERS: Omit<NodeHandlers, 'run'> = {
  dispatch: () => {},
  answer: async () => undefined,
  assign: () => {},
  report: () => [],
  settle: async () => {},
}

/** Loads the handlers in /handlers and in serfnode.yml, each with a sandbox of its own. */
export const createNodeHandlers = async (options: NodeHandlersOptions): Promise<NodeHandlers> => {
  const { settings, boot, localNode, socketPath, client, status, onHandled, log, signal } = options
  const { specs, warnings } = await findHandlers(
    HANDLERS_DIR,
    settings.handlers.map(toDeclaredHandler),
  )
  if (socketPath === undefined && specs.some(({ dockerSocket }) => dockerSocket)) {
    warnings.push('some handlers need the Docker socket, but this node has none')
  }
  for (const warning of warnings) {
    log.warn({}, warning)
    status.setWarning(warning, warning)
  }
  const firstHandler = deferred()
  const reporting = { whenUsed: firstHandler.promise, log, signal }
  if (specs.length > 0) firstHandler.resolve()
  else if (!settings.host)
    return {
      ...NO_HANDLERS,
      run: () => writeReports(HANDLERS_FILE, { ...reporting, report: () => [] }),
    }

  const { allocateSandboxes } = await import('../../events/handlers/allocate-sandboxes.ts')
  const { createHandlerDispatcher } = await import('../../events/handlers/dispatcher.ts')
  const { createProjectHandlers } = await import('../host/projects/project-handlers.ts')
  const common = {
    self: () => ({
      id: boot.id,
      name: boot.name,
      role: boot.role,
      tags: encodeTags(localNode.advertisement()).tags,
    }),
    client,
    host: MODULE_HOST,
    maxAnswerBytes: maxAnswerBytes(boot.id),
    onHandled,
    log,
    signal,
  }
  const sandboxes = await allocateSandboxes({ specs, dir: HANDLER_DIRS, socketPath })
  const own = createHandlerDispatcher({ ...common, specs, sandboxes })
  let projects: ProjectHandlers | undefined
  const report = (): HandlerReport[] => [...own.report(), ...(projects?.report() ?? [])]
  return {
    dispatch: (event) => {
      own.dispatch(event)
      projects?.dispatch(event)
    },
    answer: async (query, until) => {
      if (!projects) return own.answer(query, until)
      const [first, others] = await Promise.all([
        own.answer(query, until),
        projects.answer(query, until),
      ])
      const answers = [first, ...others].filter((answer) => answer !== undefined)
      return answers.find(({ length }) => length > 0) ?? answers[0]
    },
    assign: (assignment) => {
      if (assignment.handlers.size > 0) {
        const { isReplicaOf } = options
        firstHandler.resolve()
        projects ??= createProjectHandlers({
          ...common,
          socketPath,
          isReplicaOf,
          onProblem: status.setWarning,
        })
      }
      projects?.update(assignment)
    },
    report,
    settle: own.settle,
    run: async () => {
      await Promise.all([own.run(), writeReports(HANDLERS_FILE, { ...reporting, report })])
      await projects?.ended()
    },
  }
}

const toDeclaredHandler = (handler: HandlerSettings): DeclaredHandler => ({
  name: handler.name,
  file: handler.file,
  events: handler.events,
  ...(handler.timeout !== undefined && { timeoutMs: handler.timeout }),
  ...(handler.concurrency !== undefined && { concurrency: handler.concurrency }),
  ...(handler.docker_socket !== undefined && { dockerSocket: handler.docker_socket }),
})
