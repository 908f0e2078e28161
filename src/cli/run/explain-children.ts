import type { Docker } from '../../docker/client.ts'
import { isDockerError } from '../../docker/errors.ts'
import type { CommandContext } from '../command.ts'
import { createProgramLineFormatter } from '../logs/program-text.ts'
import type { ReportedChild } from '../node-status.ts'
import { formatChildReason } from '../node-table.ts'
import { printable } from '../printable.ts'
import { warn } from '../warn.ts'
import { printLogTail } from './show-tail.ts'
import { hasFailed } from './watch-children.ts'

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
