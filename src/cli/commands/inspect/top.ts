import { once } from 'node:events'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { createWaker } from '../../../lib/async.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { Screen } from '../../../lib/terminal/screen.ts'
import { collectNodeReport } from '../../../operations/inspect/collect-report.ts'
import { fetchMachinesForReport } from '../../../operations/inspect/fetch-machines.ts'
import { listNodeViews, withHostNames } from '../../../operations/inspect/node-views.ts'
import { findSingleNode } from '../../../operations/inspect/select-nodes.ts'
import { argument, type CommandContext, defineCommand, nodeOption, option } from '../../command.ts'
import { captureInNode } from '../../forward/run-in-node.ts'
import { parseDurationOption } from '../../input/duration.ts'
import { withFullScreen } from '../../output/full-screen.ts'
import { renderReport } from '../../output/node-report.ts'
import { describeNoNode, renderNodes } from '../../output/node-table.ts'

type TopCommandOptions = { node?: string; interval: number }

/** The status of the named or only running node; otherwise all nodes of the engine. */
const renderSnapshot = async (
  name: string | undefined,
  context: CommandContext,
): Promise<string> => {
  if (context.inNode && name === undefined) {
    const report = await collectNodeReport(context)
    const machines = await fetchMachinesForReport(report, context)
    return renderReport(report, context.out, Date.now(), machines, commandPrefix(context))
  }
  const docker = await context.docker()
  const node = await findSingleNode(docker, name)
  if (node) return captureInNode(docker, node, ['status'], context)
  const nodes = await withHostNames(docker, await listNodeViews(docker))
  const prefix = commandPrefix(context)
  return nodes.length === 0
    ? describeNoNode(prefix)
    : renderNodes(nodes, context.out, Date.now(), prefix)
}

/** The displayed text, when it was read, and the error that prevented a refresh. */
type TopSnapshot = { text: string; atMs: number; error?: string }

const refresh = async (
  name: string | undefined,
  previous: TopSnapshot,
  context: CommandContext,
): Promise<TopSnapshot> => {
  try {
    return { text: await renderSnapshot(name, context), atMs: Date.now() }
  } catch (error) {
    return { ...previous, error: describeError(error) }
  }
}

const formatTitle = (
  { atMs, error }: TopSnapshot,
  { interval, out: { paint } }: { interval: number; out: Screen },
): string => {
  const clock = new Date(atMs).toTimeString().slice(0, 8)
  const title = paint('dim', `serfnode top, every ${interval / 1000}s, q quits; as of ${clock}`)
  return error === undefined ? title : `${title}\n${paint('red', printable(error))}`
}

export const top = defineCommand<TopCommandOptions>({
  summary: 'watch a node, or all nodes of this engine, live',
  description:
    'Shows the output of status for one node, or of ps for several, and keeps it up to date until you press q or Ctrl-C. If the node stops, it waits for its next start.',
  arguments: [argument('[node]', 'container name or id, node name or host name')],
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
  runsIn: 'anywhere',
  run: async ({ node, interval }, context) => {
    const { out } = context
    if (!out.isTty) {
      throw new CommandError('usage', 'top needs a terminal', {
        hint: [
          { text: 'with docker exec, add -it; in a script, use ps or', command: 'serfnode status' },
        ],
      })
    }
    // An unknown name fails here at once; a node that disappears later is waited for.
    let snapshot: TopSnapshot = { text: await renderSnapshot(node, context), atMs: Date.now() }
    await withFullScreen(context, async (draw, quit) => {
      const wake = createWaker()
      out.onResize(wake.now, quit)
      const ended = once(quit, 'abort')
      while (!quit.aborted) {
        draw(`${formatTitle(snapshot, { interval, out })}\n\n${snapshot.text}`)
        await wake.next(interval, quit)
        const next = refresh(node, snapshot, { ...context, signal: quit })
        // The user can quit even while the engine hangs.
        await Promise.race([next.then((refreshed) => (snapshot = refreshed)), ended])
      }
    })
    return context.signal.aborted ? 130 : 0
  },
})
