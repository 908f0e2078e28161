import type { Docker } from '../../docker/client.ts'
import { isDockerError } from '../../docker/errors.ts'
import type { Context } from '../command.ts'
import { createProgramText } from '../logs/program-text.ts'
import type { ShownChild } from '../node-status.ts'
import { reasonOf } from '../node-table.ts'
import { printable } from '../printable.ts'
import { warn } from '../warn.ts'
import { showTail } from './show-tail.ts'
import { hasFailed } from './watch-children.ts'

const LINES = 10

/** One child that is not up, in a line: `app: exited with code 1; next try in 2s`. */
export const troubleOf = (child: ShownChild): string =>
  printable(`child ${child.name}: ${reasonOf(child, Date.now()) || child.state}`)

/** Says on stderr which children are not up and why, with the end of the log of each that has failed. */
export const explainChildren = async (
  docker: Pick<Docker, 'logs'>,
  children: readonly ShownChild[],
  { err }: Pick<Context, 'err'>,
): Promise<void> => {
  for (const child of children) {
    if (!hasFailed(child)) {
      err.line(`not up yet: ${troubleOf(child)}`)
      continue
    }
    warn(err, troubleOf(child))
    const render = createProgramText(err.colours)
    await showTail(docker, child.container, { err, lines: LINES, render }).catch((error) => {
      // Without an image there is no container, and so no log.
      if (!isDockerError(error)) throw error
    })
  }
}
