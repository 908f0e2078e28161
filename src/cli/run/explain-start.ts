import type { Docker } from '../../docker/client.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { renderAgentLine } from '../logs/log-line.ts'
import { printLogTail } from './show-tail.ts'
import type { NodeStartResult } from './wait-up.ts'
import { fetchNodeStatus } from './watch-children.ts'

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
