import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { logLines } from '../../drivers/docker/log-lines.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { NextStep } from '../../lib/steps.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { type Screen, warnInLines } from '../../lib/terminal/screen.ts'
import type { ReportedChild } from '../../views/node-status.ts'
import { formatChildReason } from '../../views/text/task-reason.ts'
import type { OperationContext } from '../context.ts'
import { renderAgentLine } from '../logs/agent-line.ts'
import { createProgramLineFormatter } from '../logs/program-line.ts'
import type { NodeStartResult } from './wait-until-up.ts'
import { fetchNodeStatus, hasFailed } from './watch-children.ts'

const retryingHint = (name: string): NextStep[] => [
  { text: 'it keeps trying; watch it with', command: `serfnode logs -f ${name}` },
  { text: 'to remove it', command: `serfnode rm ${name}` },
]

const gaveUpHint = (name: string): NextStep[] => [
  { text: 'the child will not be restarted; to see the log', command: `serfnode logs ${name}` },
  { text: 'to remove the node', command: `serfnode rm ${name}` },
]

export const nextStepHint = (name: string, isPermanent: boolean): NextStep[] =>
  isPermanent ? gaveUpHint(name) : retryingHint(name)

/**
 * Prints the log of a node that did not come up and returns the error to throw. The caller removes
 * a node that has exited.
 */
export const explainStartFailure = async (
  docker: Docker,
  { id, name }: { id: string; name: string },
  result: Exclude<NodeStartResult, { type: 'up' | 'interrupted' }>,
  context: Pick<OperationContext, 'err'>,
): Promise<CommandError> => {
  const phase = result.type === 'timeout' ? (await fetchNodeStatus(docker, id))?.phase : undefined
  const notUpYet =
    phase === 'joining' ? 'it has not joined its cluster yet' : 'it is still starting'
  const [reason = notUpYet] = result.type === 'timeout' ? result.warnings : []
  if (result.type === 'exited' || result.warnings.length === 0) {
    context.err.line('the last lines of its log:')
    const { err } = context
    await printLogTail(docker, id, { err, lines: 20, render: (text) => renderAgentLine(text, err) })
  }
  if (result.type === 'timeout') {
    return new CommandError('failed', `start node ${name}: ${reason}`, {
      hint: retryingHint(name),
    })
  }
  const { exitCode } = result
  const code = exitCode === 2 ? 'configuration' : 'failed'
  return new CommandError(code, `start node ${name}: it exited with code ${exitCode}`, {
    hint: 'see the log above',
  })
}

/** The error of a failed start, for when its node has been removed. */
export const withRemovalHint = ({ code, message, cause, facts }: CommandError): CommandError =>
  new CommandError(code, message, {
    cause,
    hint: ['the new node was removed', facts['hint']].filter(Boolean).join('; '),
  })

const CHILD_LOG_LINES = 10

/** One line about a child that is down: `child app: exited with code 1; next try in 2s`. */
export const describeChildProblem = (child: ReportedChild): string =>
  printable(`child ${child.name}: ${formatChildReason(child, Date.now()) || child.state}`)

/**
 * Reports on stderr which children are down and why, with the last log lines of each failed one.
 */
export const explainChildren = async (
  docker: Pick<Docker, 'logs'>,
  children: readonly ReportedChild[],
  { err }: Pick<OperationContext, 'err'>,
): Promise<void> => {
  for (const child of children) {
    if (!hasFailed(child)) {
      err.line(`not up yet: ${describeChildProblem(child)}`)
      continue
    }
    warnInLines(err, describeChildProblem(child))
    const render = createProgramLineFormatter(err.colours)
    await printLogTail(docker, child.container, { err, lines: CHILD_LOG_LINES, render }).catch(
      (error) => {
        // If the image is missing, there is no container and so no log.
        if (!isDockerError(error)) throw error
      },
    )
  }
}

const printLogTail = async (
  docker: Pick<Docker, 'logs'>,
  id: string,
  { err, lines, render }: { err: Screen; lines: number; render: (text: string) => string },
): Promise<void> => {
  const chunks = docker.logs(id, { tail: lines, timestamps: true })
  for await (const { text } of logLines(chunks)) err.print(`  ${render(text)}`)
}
