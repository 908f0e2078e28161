// Runs the handlers of Compose projects on this host, each project in sandboxes of its own.
import { chmod, chown, mkdir, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { NodeEvent, NodeQuery } from '../../../events/bus/types.ts'
import { allocateSandboxes } from '../../../events/handlers/allocate-sandboxes.ts'
import {
  createHandlerDispatcher,
  type DispatcherOptions,
  type HandlerReport,
  type ModuleClient,
} from '../../../events/handlers/dispatcher.ts'
import { HandlerError } from '../../../events/handlers/errors.ts'
import { DEFAULT_TIMEOUT_MS } from '../../../events/handlers/find-handlers.ts'
import { createSingleHostFilter, forProject } from '../../../events/handlers/single-host.ts'
import type { HandlerSpec } from '../../../events/handlers/types.ts'
import { describeError } from '../../../lib/errors.ts'
import {
  MAX_HANDLER_CONCURRENCY,
  MAX_PROJECT_HANDLERS,
  type ProjectHandler,
} from '../../../spec/service/project-handlers.ts'
import { PROJECT_HANDLERS_DIR } from '../../node/paths.ts'

export type ProjectHandlersOptions = Omit<DispatcherOptions, 'specs' | 'sandboxes'> & {
  socketPath: string | undefined
  /** Whether the child with this name is a replica of the project. */
  isReplicaOf(project: string, child: string): boolean
  onProblem(topic: string, problem: string | undefined): void
}

export type HandlerAssignment = {
  /** By project. */
  handlers: ReadonlyMap<string, readonly ProjectHandler[]>
  /** This host's id, and the hosts that are up in the order of `rankHandlerHosts`. */
  self: string
  hosts: readonly { id: string; name: string }[]
}

type Dispatcher = ReturnType<typeof createHandlerDispatcher>

/** `dispatchers` are by `run_on`, and absent until their sandboxes exist. */
type RunningProject = {
  handlers: readonly ProjectHandler[]
  slot: number
  stop: AbortController
  ready: Promise<Record<ProjectHandler['run_on'], Dispatcher> | undefined>
  report(): HandlerReport[]
  ended: Promise<unknown>
}

/** Each project has a range of uids, above those of the node's own handlers. */
const FIRST_UID = 61_000
const UIDS_PER_PROJECT = MAX_PROJECT_HANDLERS * MAX_HANDLER_CONCURRENCY
const MAX_PROJECTS = 16

export const createProjectHandlers = (options: ProjectHandlersOptions) => {
  const { self, host, maxAnswerBytes, onHandled, log, client, onProblem } = options
  const projects = new Map<string, RunningProject>()
  /** By slot: resolves when the processes of its last project have exited. */
  const releases = new Map<number, Promise<unknown>>()
  let assignment: HandlerAssignment = { handlers: new Map(), self: '', hosts: [] }
  let filter: ReturnType<typeof createSingleHostFilter> | undefined

  const toClient = (project: string): ModuleClient => ({
    ...client,
    children: () => client.children().filter(({ name }) => options.isReplicaOf(project, name)),
    restartChild: async (name) => {
      if (options.isReplicaOf(project, name)) return client.restartChild(name)
      throw new HandlerError('wire', `${name} is no replica of ${project} on this host`)
    },
  })

  const open = async (
    project: string,
    handlers: readonly ProjectHandler[],
    slot: number,
    signal: AbortSignal,
  ) => {
    await releases.get(slot)
    const { specs, sandboxes } = await install(project, handlers, slot, options.socketPath)
    const toDispatcher = (runOn: ProjectHandler['run_on']): Dispatcher =>
      createHandlerDispatcher({
        self,
        host,
        maxAnswerBytes,
        onHandled,
        log,
        specs: specs.filter((_, index) => handlers[index]?.run_on === runOn),
        sandboxes,
        client: toClient(project),
        signal,
      })
    return { all: toDispatcher('all'), one: toDispatcher('one') }
  }

  const start = (project: string, handlers: readonly ProjectHandler[], slot: number): void => {
    const stop = new AbortController()
    const signal = AbortSignal.any([options.signal, stop.signal])
    let dispatchers: Dispatcher[] = []
    const ready = open(project, handlers, slot, signal).catch((error: unknown) => {
      onProblem(
        `handlers ${project}`,
        `the handlers of ${project} do not run: ${describeError(error)}`,
      )
      return undefined
    })
    const ended = ready.then((opened) => {
      dispatchers = Object.values(opened ?? {})
      return Promise.all(dispatchers.map(({ run }) => run()))
    })
    const report = (): HandlerReport[] => dispatchers.flatMap((each) => each.report())
    projects.set(project, { handlers, slot, stop, ready, report, ended })
  }

  const findFreeSlot = (): number | undefined => {
    const used = new Set([...projects.values()].map(({ slot }) => slot))
    return [...Array(MAX_PROJECTS).keys()].find((slot) => !used.has(slot))
  }

  const deliver = (runOn: ProjectHandler['run_on'], event: NodeEvent): void => {
    for (const [project, { ready }] of projects) {
      const own = forProject(event, project)
      if (own) void ready.then((dispatchers) => dispatchers?.[runOn].dispatch(own))
    }
  }

  return {
    update: (next: HandlerAssignment): void => {
      assignment = next
      for (const [project, running] of projects) {
        if (next.handlers.get(project) === running.handlers) continue
        running.stop.abort()
        releases.set(running.slot, running.ended)
        projects.delete(project)
        onProblem(`handlers ${project}`, undefined)
      }
      const skipped = [...next.handlers].flatMap(([project, handlers]) => {
        const slot = projects.get(project)?.slot ?? findFreeSlot()
        if (slot !== undefined && !projects.has(project)) start(project, handlers, slot)
        return slot === undefined ? project : []
      })
      const limit = `the handlers of ${skipped.join(', ')} do not run: at most ${MAX_PROJECTS} projects may have handlers`
      onProblem('project handlers', skipped.length > 0 ? limit : undefined)
    },
    dispatch: (event: NodeEvent): void => {
      deliver('all', event)
      filter ??= createSingleHostFilter(assignment.self, () => performance.now())
      for (const each of filter(event, assignment.hosts)) deliver('one', each)
    },
    /** One answer for each dispatcher. */
    answer: async (query: NodeQuery, until: AbortSignal) => {
      const isResponsible = assignment.hosts[0]?.id === assignment.self
      const opened = await Promise.all([...projects.values()].map(({ ready }) => ready))
      const dispatchers = opened.flatMap((each) =>
        each ? [each.all, ...(isResponsible ? [each.one] : [])] : [],
      )
      return Promise.all(dispatchers.map(({ answer }) => answer(query, until)))
    },
    report: (): HandlerReport[] => [...projects.values()].flatMap(({ report }) => report()),
    /** Resolves when the processes have exited after the signal aborted. */
    ended: (): Promise<unknown> => Promise.all([...projects.values()].map(({ ended }) => ended)),
  }
}

export type ProjectHandlers = ReturnType<typeof createProjectHandlers>

/** Writes the code where only the handler itself can read it, since it may hold a password. */
const install = async (
  project: string,
  handlers: readonly ProjectHandler[],
  slot: number,
  socketPath: string | undefined,
) => {
  const dir = join(PROJECT_HANDLERS_DIR, `${slot}`)
  const specs = handlers.map(
    (handler, index): HandlerSpec => ({
      name: `${project}/${handler.name}`,
      file: join(dir, `${index}${handler.module ? `.${handler.module}` : ''}`),
      kind: handler.module ? 'module' : 'executable',
      events: handler.events,
      timeoutMs: handler.timeout ?? DEFAULT_TIMEOUT_MS,
      concurrency: handler.concurrency ?? 1,
      dockerSocket: handler.docker_socket ?? false,
    }),
  )
  await rm(dir, { recursive: true, force: true })
  await mkdir(dir, { recursive: true, mode: 0o711 })
  const first = FIRST_UID + slot * UIDS_PER_PROJECT
  const uids = { first, last: first + UIDS_PER_PROJECT - 1 }
  const sandboxes = await allocateSandboxes({ specs, dir, socketPath, uids })
  for (const [index, spec] of specs.entries()) {
    const { gid } = await stat(sandboxes(spec)[0]?.dir ?? dir)
    await writeFile(spec.file, handlers[index]?.content ?? '', { encoding: 'base64', mode: 0o500 })
    await chown(spec.file, 0, gid)
    await chmod(spec.file, 0o550)
  }
  return { specs, sandboxes }
}
