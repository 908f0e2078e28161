import { ensureCompose } from '../../scripts/setup/compose.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { docker } from '../../test/support/docker.ts'
import { compareCommands, type Tool } from '../kit/compare-commands.ts'
import { composeProject } from '../kit/compose-project.ts'
import type { Scenario } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

const REPEATED = [
  { name: '`compose ps`', line: 'ps', atMost: 5 },
  { name: '`up` with nothing to do', line: 'up -d', atMost: 5 },
  { name: '`compose exec`', line: 'exec -T --interactive=false db true', atMost: 2 },
  { name: '`compose run --rm`', line: 'run --rm -T --interactive=false db true', atMost: 1.5 },
]

/** Times the commands that users and scripts repeat, in turn with Docker Compose. */
export const commands: Scenario = {
  name: 'commands',
  title: 'everyday commands on three services',
  run: async (context) => {
    const { cluster, signal } = context
    await ensureCompose(createSteps(), signal)
    const ours = composeProject(cluster.folder, { name: 'sntest-ours', port: 18_081 }, signal)
    const theirs = composeProject(cluster.folder, { name: 'sntest-theirs', port: 18_082 }, signal)
    const toRun = (line: string) => (tool: Tool) =>
      tool === 'serfnode'
        ? ours.serfnode('compose', ...line.split(' '))
        : theirs.compose(...line.split(' '))
    const runBoth = (line: string) => Promise.all([toRun(line)('serfnode'), toRun(line)('compose')])
    context.atEnd(async () => void (await runBoth('down -v')))
    await runBoth('up -d')

    const figures: Figure[] = []
    for (const { line, ...row } of REPEATED) {
      const measured = `the whole command \`compose ${line}\`, repeated without a pause`
      figures.push(
        ...(await compareCommands(context, { ...row, measured, runs: 9, run: toRun(line) })),
      )
    }
    const hasSettled = async () => {
      const leftovers = ['-f', `name=${ours.name}-web-1_`, '-f', 'name=serfnode-port-table']
      return (await docker('ps', '-aq', ...leftovers)) === '' || undefined
    }
    const update = await compareCommands(context, {
      name: 'update of one service',
      measured:
        'the whole command `compose up -d` on a host at rest, after a variable of the service with the published port has changed. Serfnode waits until the new container is ready and has the traffic; Compose stops the old one first, and does not wait',
      runs: 5,
      atMost: 1.5,
      prepare: async (tool) => {
        await until('the last update is over', hasSettled, {
          signal,
          withinMs: 60_000,
          everyMs: 250,
        })
        const project = tool === 'serfnode' ? ours : theirs
        project.changeWeb()
      },
      run: toRun('up -d'),
    })
    return [...figures, ...update]
  },
}
