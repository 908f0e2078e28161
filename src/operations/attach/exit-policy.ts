// When an attached `up` ends, and with which exit code. Pure.

import { hasCode } from '../../spec/task/reason-code.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { ServiceView } from '../../views/service-view.ts'

export type ExitOptions = {
  abortOnContainerExit?: boolean
  abortOnContainerFailure?: boolean
  exitCodeFrom?: string
}

export type ContainerExit = { service: string; code: number; isJob?: boolean }

/** Whether this exit stops the other services. */
export const isAbortingExit = (
  { service, code, isJob }: ContainerExit,
  { abortOnContainerExit = false, abortOnContainerFailure, exitCodeFrom }: ExitOptions,
): boolean => {
  if (abortOnContainerFailure) return code !== 0
  if (exitCodeFrom === undefined) return abortOnContainerExit
  // A test suite that waits for a migration would otherwise never run.
  return !isJob || code !== 0 || service === exitCodeFrom
}

export const listExits = (services: readonly ServiceView[]): ContainerExit[] =>
  services.flatMap(({ name, replicas }) =>
    replicas.flatMap(({ exit_code: code }) => (code === undefined ? [] : { service: name, code })),
  )

/** `exits` are in the order in which they happened. */
export const chooseExitCode = (exits: readonly ContainerExit[], options: ExitOptions): number => {
  const aborting = exits.find((exit) => isAbortingExit(exit, options))
  if (options.exitCodeFrom === undefined) return aborting?.code ?? 0
  const chosen = exits.find(({ service }) => service === options.exitCodeFrom)
  // A test that never ran has not passed.
  return chosen?.code ?? (aborting?.code || 1)
}

/** Whether a container exits because `up` replaces it or scales it away. A job's version is its run. */
export const isSuperseded = (
  { number, version }: { number: number; version: string | undefined },
  service: Pick<ServiceView, 'state' | 'version' | 'run' | 'wanted'> | undefined,
): boolean =>
  service !== undefined &&
  service.state !== 'stopping' &&
  (version !== (service.run ?? service.version) || number > service.wanted)

const FINAL_STATES: readonly string[] = ['done', 'failed', 'stopped']

/** A service that `down` is stopping lists no replicas while its containers still run. */
export const hasEnded = ({ state, replicas, wanted }: ServiceView): boolean =>
  state !== 'stopping' &&
  replicas.length >= wanted &&
  replicas.every(({ state }) => FINAL_STATES.includes(state))

const hasFailedWhileRunning = ({ exit_code, state, health }: TaskStatus): boolean =>
  exit_code !== undefined || state === 'backoff' || health?.status === 'unhealthy'

/** A container that ran and then failed is an event in the logs. Anything else fails the command. */
export const couldNotStart = ({ state, trouble, replicas }: ServiceView): boolean =>
  state === 'failed' && (hasCode(trouble, 'dependency') || !replicas.some(hasFailedWhileRunning))
