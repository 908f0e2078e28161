// `compose up` without `--detach`: prints the logs until the services have ended, and stops them on
// Ctrl-C or when a container's exit is to abort the run.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { deferred } from '../../lib/async.ts'
import { restyle } from '../../lib/terminal/screen.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { LogSink } from '../../runtime/logs/read-logs.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { killProjectServices, stopProjectServices } from '../down/stop-services.ts'
import { followProjectLogs } from '../logs/follow-project.ts'
import { printUrls } from '../routes/confirm-urls.ts'
import { interceptSignals } from '../streams/intercept-signals.ts'
import type { UpOptions } from '../up/request.ts'
import { selectUpServices } from '../up/request.ts'
import { runSteps } from '../up/step.ts'
import { agreeOnPlan, type UpPlan } from '../up/up-project.ts'
import { type AttachOptions, selectAttached, withoutDefaultRestarts } from './attached-services.ts'
import {
  type ContainerExit,
  chooseExitCode,
  couldNotStart,
  type ExitOptions,
  hasEnded,
  isAbortingExit,
  isSuperseded,
  listExits,
} from './exit-policy.ts'

export type AttachedUpOptions = UpOptions & AttachOptions & ExitOptions

type StopCause = 'interrupted' | 'a container has exited'

const INTERRUPTED = 130

/** Resolves to the exit code of the command. */
export const upAttached = async (
  project: LoadedProject,
  options: AttachedUpOptions,
  printer: LogSink<ProjectContainer>,
  outer: OperationContext,
): Promise<number> => {
  const selected = selectUpServices(project, options)
  const { printed, watched, stopped } = selectAttached(project, selected, options)
  const upOptions = { ...options, isAttached: true }
  const plan = await agreeOnPlan(withoutDefaultRestarts(project), upOptions, outer)
  await runSteps(plan, outer, 'deploy')
  const { specs, host } = plan.state
  // A progress line that is rewritten would overwrite the logs.
  const context = { ...outer, err: restyle(outer.err, { isTty: false }) }
  const exits: ContainerExit[] = []
  const stopRequest = deferred<StopCause>()
  const onExit = ({ service, code }: ContainerExit): void => {
    const exit = { service, code, isJob: specs[service]?.is_job === true }
    exits.push(exit)
    if (isAbortingExit(exit, options)) stopRequest.resolve('a container has exited')
  }
  const sink = createSink({ printed, watched, host, onExit }, printer)
  const selection = { project: project.name, services: selected }
  const logs = await followProjectLogs(selection, { tail: 0 }, sink, context)

  let cause: StopCause | undefined
  const restoreSignals = interceptSignals(['SIGINT', 'SIGTERM'], () => {
    if (!cause) return stopRequest.resolve('interrupted')
    killProjectServices(project.name, stopped, context).catch(() => {
      // The stop that is under way reports what goes wrong.
    })
  })
  const running = new AbortController()
  const signal = AbortSignal.any([context.signal, running.signal])
  const run = async (): Promise<undefined> => {
    const lastExits = await runUntilEnded(plan, watched, options, { ...context, signal })
    // The node may report the end before the engine's events arrive here.
    await sink.settled()
    for (const exit of lastExits) onExit(exit)
  }
  try {
    const ended = run()
    cause = await Promise.race([stopRequest.promise, ended])
    running.abort()
    // A take-over that is under way gives the project back first.
    if (plan.up.compose) await Promise.allSettled([ended])
    if (cause) {
      context.err.line(`${cause}: stopping the services; Ctrl-C kills them`)
      await stopProjectServices(project.name, stopped, { timeoutS: options.timeout }, context)
    }
  } finally {
    running.abort()
    restoreSignals()
    await logs.close()
    await sink.settled()
  }
  return cause === 'interrupted' ? INTERRUPTED : chooseExitCode(exits, options)
}

/** Starts the services, and resolves to the last exits of the watched ones when all have ended. */
const runUntilEnded = async (
  plan: UpPlan,
  watched: readonly string[],
  options: ExitOptions,
  context: OperationContext,
): Promise<ContainerExit[]> => {
  await runSteps(plan, context, 'urls')
  const { services, failure } = plan.state
  if (failure && services.some(couldNotStart)) {
    // The node may report a failed job before the engine's event of its exit arrives here.
    const jobs = services.filter(({ name, run }) => run !== undefined && watched.includes(name))
    const aborting = listExits(jobs).filter(
      (exit) => exit.code !== 0 && isAbortingExit(exit, options),
    )
    if (aborting.length > 0) return aborting
    throw failure
  }
  await runSteps(plan, context)
  printUrls(plan.state.urls, context)
  const host = createHostClient(plan.state.host.docker, plan.state.host.id, context.signal)
  return host.until('/v1/projects', (state) => {
    const views = state.services.filter(
      ({ project, name }) => project === plan.up.project.name && watched.includes(name),
    )
    return views.every(hasEnded) ? listExits(views) : undefined
  })
}

const wasSuperseded = async (
  { project, service, number, summary }: ProjectContainer,
  host: HostClient,
): Promise<boolean> => {
  const view = (await host.services()).find(
    (each) => each.project === project && each.name === service,
  )
  return isSuperseded({ number, version: summary.Labels[LABEL.spec] }, view)
}

type SinkTargets = {
  printed: readonly string[]
  watched: readonly string[]
  host: HostClient
  onExit(exit: ContainerExit): void
}

/** Prints the logs of the printed services, and reports the exits of the watched ones in order. */
const createSink = (
  { printed, watched, host, onExit }: SinkTargets,
  printer: LogSink<ProjectContainer>,
): LogSink<ProjectContainer> & { settled(): Promise<void> } => {
  const isPrinted = ({ service }: ProjectContainer): boolean => printed.includes(service)
  let queue = Promise.resolve()
  const passExit = async (source: ProjectContainer, code: string): Promise<void> => {
    // If the node does not answer, the exit counts.
    if (await wasSuperseded(source, host).catch(() => false)) return
    printer.exited?.(source, code)
    onExit({ service: source.service, code: /^\d+$/.test(code) ? Number(code) : 1 })
  }
  return {
    announce: (source) => isPrinted(source) && printer.announce(source),
    // A follower prints the lines of one container at a time.
    print: (lines) => (isPrinted(lines[0]!.source) ? printer.print(lines) : undefined),
    unreadable: (source, error) => isPrinted(source) && printer.unreadable(source, error),
    exited: (source, code) => {
      if (watched.includes(source.service)) queue = queue.then(() => passExit(source, code))
    },
    settled: () => queue,
  }
}
