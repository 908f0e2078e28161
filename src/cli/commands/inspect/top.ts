import { once } from 'node:events'
import { createWaker } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import { CliError } from '../../cli-error.ts'
import { argument, type CommandContext, defineCommand, nodeOption, option } from '../../command.ts'
import { listNodeViews } from '../../engine/node-views.ts'
import { type EngineNode, findNodes, selectRunningNode } from '../../engine/nodes.ts'
import { captureInNode } from '../../engine/run-in-node.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { collectNodeReport } from '../../local/collect-report.ts'
import { withFullScreen } from '../../output/full-screen.ts'
import { renderReport } from '../../output/node-report.ts'
import { NO_NODE, renderNodes } from '../../output/node-table.ts'
import { printable } from '../../output/printable.ts'
import type { Screen } from '../../output/screen.ts'

type Options = { node?: string; interval: number }

/** One frame: the status of the wanted or only running node, else all nodes of the engine. */
const lookOnce = async (wanted: string | undefined, context: CommandContext): Promise<string> => {
  if (context.inNode && wanted === undefined) {
    return renderReport(await collectNodeReport(context), context.out, Date.now())
  }
  const docker = await context.docker()
  const node = nodeToShow(await findNodes(docker, [wanted]), wanted)
  if (node) return captureInNode(docker, node, ['status'], context)
  const view = await listNodeViews(docker)
  return view.length === 0 ? NO_NODE : renderNodes(view, context.out, Date.now())
}

/** The named node, or the only one that runs. */
const nodeToShow = (nodes: EngineNode[], wanted: string | undefined): EngineNode | undefined => {
  if (wanted !== undefined) return selectRunningNode(nodes, wanted)
  const running = nodes.filter(({ state }) => state === 'running')
  return running.length === 1 ? running[0] : undefined
}

/** What is shown, when it was read, and why there is nothing newer. */
type Seen = { text: string; atMs: number; trouble?: string }

const lookAgain = async (
  wanted: string | undefined,
  before: Seen,
  context: CommandContext,
): Promise<Seen> => {
  try {
    return { text: await lookOnce(wanted, context), atMs: Date.now() }
  } catch (error) {
    return { ...before, trouble: describeError(error) }
  }
}

const titleOf = (
  { atMs, trouble }: Seen,
  { interval, out: { paint } }: { interval: number; out: Screen },
): string => {
  const clock = new Date(atMs).toTimeString().slice(0, 8)
  const title = paint('dim', `serfnode top, every ${interval / 1000}s, q quits; as of ${clock}`)
  return trouble === undefined ? title : `${title}\n${paint('red', printable(trouble))}`
}

export const top = defineCommand<Options>({
  summary: 'show a node or all nodes of this engine, updated all the time',
  description:
    'Shows the output of status for one node, or of ps for several, and keeps it up to date until you press q or Ctrl-C. If the node stops, it waits for its next start.',
  arguments: [argument('[node]', 'container name, id or node name')],
  options: [
    nodeOption(),
    option('-i, --interval <time>', 'time between updates, such as 1 or 500ms')
      .argParser(parseDurationOption)
      .default(2_000, '2s'),
  ],
  examples: [
    ['serfnode top', 'all nodes of this Docker engine'],
    ['serfnode top web1 --interval 1', 'watch one node, updated every second'],
    ['docker exec -it web1 serfnode top', 'the same, on a host without the serfnode command'],
  ],
  place: 'anywhere',
  run: async ({ node, interval }, context) => {
    const { out } = context
    if (!out.isTty) {
      throw new CliError('usage', 'top needs a terminal', {
        hint: 'with docker exec, add -it; for a file or a program use serfnode status or serfnode ps',
      })
    }
    // Fails at once for a name that no node has; only later is a missing node waited for.
    let seen: Seen = { text: await lookOnce(node, context), atMs: Date.now() }
    await withFullScreen(context, async (draw, quit) => {
      const wake = createWaker()
      out.onResize(wake.now, quit)
      const ended = once(quit, 'abort')
      while (!quit.aborted) {
        draw(`${titleOf(seen, { interval, out })}\n\n${seen.text}`)
        await wake.next(interval, quit)
        const next = lookAgain(node, seen, { ...context, signal: quit })
        // The user can quit even while the engine hangs.
        await Promise.race([next.then((one) => (seen = one)), ended])
      }
    })
    return context.signal.aborted ? 130 : 0
  },
})
