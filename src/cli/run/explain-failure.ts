import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { logLines } from '../../drivers/docker/log-lines.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { renderAgentLine } from '../logs/agent-line.ts'
import { createProgramLineFormatter } from '../logs/program-line.ts'
import type { ReportedChild } from '../node-status.ts'
import { formatChildReason } from '../output/node-table.ts'
import { printable } from '../output/printable.ts'
import type { Screen } from '../output/screen.ts'
import { warn } from '../output/screen.ts'
import type { NodeStartResult } from './wait-until-up.ts'
import { fetchNodeStatus, hasFailed } from './watch-children.ts'

const keepsTrying = (name: string): string =>
  `it keeps trying; watch it with: serfnode logs -f ${name}; to remove it: serfnode rm ${name}`

const givesUp = (name: string): string =>
  `it is not tried again; for its log: serfnode logs ${name}; to remove the node: serfnode rm ${name}`

export const nextStepHint = (name: string, isOver: boolean): string =>
  isOver ? givesUp(name) : keepsTrying(name)

/** Why a node is not up, its log first; one that ended by itself is removed. */
export const explainStartFailure = async (
  docker: Docker,
  { id, name }: { id: string; name: string },
  result: Exclude<NodeStartResult, { type: 'up' | 'interrupted' }>,
  context: Pick<CommandContext, 'err'>,
): Promise<CliError> => {
  const phase = result.type === 'late' ? (await fetchNodeStatus(docker, id))?.phase : undefined
  const slow =
    phase === undefined ? 'it has not come up yet' : `it has not come up yet (phase: ${phase})`
  const [first = slow] = result.type === 'late' ? result.warnings : []
  if (result.type === 'ended' || result.warnings.length === 0) {
    context.err.line('the last lines of its log:')
    const { err } = context
    await printLogTail(docker, id, { err, lines: 20, render: (text) => renderAgentLine(text, err) })
  }
  if (result.type === 'late') {
    return new CliError('failed', `start node ${name}: ${first}`, {
      hint: keepsTrying(name),
    })
  }
  // It was never a member, so there is nothing to keep, and its restart policy would start it for ever.
  await docker.removeContainer(id, { force: true, volumes: true })
  const { exitCode } = result
  const code = exitCode === 2 ? 'configuration' : 'failed'
  return new CliError(code, `start node ${name}: it exited with code ${exitCode} and was removed`, {
    hint: 'see the log above',
  })
}

const LINES = 10

/** One child that is not up, in a line: `app: exited with code 1; next try in 2s`. */
export const describeChildProblem = (child: ReportedChild): string =>
  printable(`child ${child.name}: ${formatChildReason(child, Date.now()) || child.state}`)

/** Says on stderr which children are not up and why, with the end of the log of each that has failed. */
export const explainChildren = async (
  docker: Pick<Docker, 'logs'>,
  children: readonly ReportedChild[],
  { err }: Pick<CommandContext, 'err'>,
): Promise<void> => {
  for (const child of children) {
    if (!hasFailed(child)) {
      err.line(`not up yet: ${describeChildProblem(child)}`)
      continue
    }
    warn(err, describeChildProblem(child))
    const render = createProgramLineFormatter(err.colours)
    await printLogTail(docker, child.container, { err, lines: LINES, render }).catch((error) => {
      // Without an image there is no container, and so no log.
      if (!isDockerError(error)) throw error
    })
  }
}

/** The end of a container's log, on stderr. */
export const printLogTail = async (
  docker: Pick<Docker, 'logs'>,
  id: string,
  { err, lines, render }: { err: Screen; lines: number; render: (text: string) => string },
): Promise<void> => {
  const chunks = docker.logs(id, { tail: lines, timestamps: true })
  for await (const { text } of logLines(chunks)) err.line(`  ${render(text)}`)
}
