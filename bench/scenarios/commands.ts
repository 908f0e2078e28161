import { composeProject } from '../kit/compose-project.ts'
import { CHILD, startNodes } from '../kit/nodes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { type Figure, withRatio } from '../report/figure.ts'

type Command = () => Promise<unknown>

const timeMs = async (command: Command): Promise<number> => {
  const start = performance.now()
  await command()
  return performance.now() - start
}

const compare = async (
  { runs }: ScenarioContext,
  text: Pick<Figure, 'name' | 'measured'>,
  ours: Command,
  theirs: Command,
): Promise<Figure[]> => {
  const [samples, plain]: [number[], number[]] = [[], []]
  for (let run = 0; run < runs(15); run++) {
    samples.push(await timeMs(ours))
    plain.push(await timeMs(theirs))
  }
  return withRatio({ ...text, unit: 'ms', samples, plain: { what: 'Compose', samples: plain } }, 1)
}

/** Times the commands that users and scripts repeat, in turn with Docker Compose. */
export const commands: Scenario = {
  name: 'commands',
  title: '`ps`, and `up` with nothing to do',
  run: async (context) => {
    const { cluster, signal } = context
    // Not the Serfnode image: `ps` would take Compose's containers for nodes.
    const project = (name: string, port: number) => {
      const web = { ...CHILD, ports: [`${port}:80`], depends_on: ['db', 'cache'] }
      const more = { db: CHILD, cache: CHILD, web }
      return composeProject(cluster.folder, { name, port, more }, signal)
    }
    const [ours, theirs] = [project('sntest-ours', 18_081), project('sntest-theirs', 18_082)]
    context.atEnd(async () => {
      await theirs.compose('down', '-v', '-t', '0')
      await ours.serfnode('down', '-v').catch(() => {
        // It is down already, unless the scenario has failed.
      })
    })
    const comparePs = (where: string, compared: string): Promise<Figure[]> =>
      compare(
        context,
        {
          name: `\`serfnode ps\` ${where}`,
          measured: `the whole command, as root on the engine's machine; any other user needs one more exec for each node. Compared: \`ps\` of ${compared}`,
        },
        () => ours.serfnode('ps'),
        () => theirs.compose('ps'),
      )
    const [up, composeUp] = [() => ours.serfnode('up'), () => theirs.compose('up', '-d')]
    await Promise.all([up(), composeUp()])
    const measured = 'the whole command, when three services already match the file'
    const figures = [
      ...(await compare(
        context,
        { name: '`serfnode up` with nothing to do', measured },
        up,
        composeUp,
      )),
      ...(await comparePs('on a host', 'the same three services')),
    ]
    await ours.serfnode('down', '-v')
    await startNodes(context, ['first'])
    figures.push(...(await comparePs('with 1 node', '3 containers')))
    const count = context.amount(20, 3)
    // One by one: nodes that start together read each other's files, which overloads two cores.
    for (let index = 1; index < count; index++) await startNodes(context, [`role${index}`])
    await theirs.compose('up', '-d', '--scale', `cache=${count - 2}`)
    return [...figures, ...(await comparePs(`with ${count} nodes`, `${count} containers`))]
  },
}
