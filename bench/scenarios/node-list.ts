import { ensureCompose } from '../../scripts/setup/compose.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { compareCommands } from '../kit/compare-commands.ts'
import { composeProject } from '../kit/compose-project.ts'
import { startNodes } from '../kit/nodes.ts'
import type { Scenario } from '../kit/scenario.ts'

/** Times `serfnode ps` as the nodes of an engine grow in number. */
export const nodeList: Scenario = {
  name: 'node-list',
  title: '`ps` of the nodes of an engine',
  run: async (context) => {
    await ensureCompose(createSteps(), context.signal)
    const { cluster, signal } = context
    const project = composeProject(cluster.folder, { name: 'sntest-theirs', port: 18_082 }, signal)
    context.atEnd(async () => void (await project.compose('down', '-v')))
    const compare = async (nodes: string, containers: number) => {
      await project.compose('up', '-d', '--scale', `cache=${containers - 2}`)
      return compareCommands(context, {
        name: `\`serfnode ps\` with ${nodes}`,
        measured: `the whole command, as root on the engine's machine; any other user needs one more exec for each node. Compared: \`ps\` of ${containers} containers`,
        runs: 15,
        atMostMs: (peerMs) => 5 * peerMs,
        run: (tool) => project[tool]('ps'),
      })
    }
    await startNodes(context, ['first'])
    const figures = await compare('1 node', 3)
    const count = context.amount(20, 3)
    // One by one: nodes that start together read each other's files, which overloads two cores.
    for (let index = 1; index < count; index++) await startNodes(context, [`role${index}`])
    return [...figures, ...(await compare(`${count} nodes`, count))]
  },
}
