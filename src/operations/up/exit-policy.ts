// When an attached `up` ends, and with which exit code. Pure.

import { hasCode } from '../../spec/task/reason-code.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { ServiceView } from '../../views/service-view.ts'

export type ExitOptions = {
  abortOnContainerExit?: boolean
  abortOnContainerFailure?: boolean
  exitCodeFrom?: string
}

export type ContainerExit = { service: string; code: number }

/** Whether this exit stops the other services. */
export const isAbortingExit = ({ code }: ContainerExit, options: ExitOptions): boolean =>
  options.abortOnContainerFailure
    ? code !== 0
    : Boolean(options.abortOnContainerExit) || options.exitCodeFrom !== undefined

/** `exits` are in the order in which they happened. */
export const chooseExitCode = (exits: readonly ContainerExit[], options: ExitOptions): number => {
  const aborting = exits.find((exit) => isAbortingExit(exit, options))
  if (options.exitCodeFrom === undefined) return aborting?.code ?? 0
  const chosen = exits.find(({ service }) => service === options.exitCodeFrom)
  // A test that never ran has not passed.
  return chosen?.code ?? (aborting?.code || 1)
}

const FINAL_STATES: readonly string[] = ['done', 'failed', 'stopped']

export const hasEnded = ({ replicas, wanted }: ServiceView): boolean =>
  replicas.length >= wanted && replicas.every(({ state }) => FINAL_STATES.includes(state))

const hasFailedWhileRunning = ({ exit_code, state, health }: TaskStatus): boolean =>
  exit_code !== undefined || state === 'backoff' || health?.status === 'unhealthy'

/** A container that ran and then failed is an event in the logs. Anything else fails the command. */
export const couldNotStart = ({ state, trouble, replicas }: ServiceView): boolean =>
  state === 'failed' && (hasCode(trouble, 'dependency') || !replicas.some(hasFailedWhileRunning))
