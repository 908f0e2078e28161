import { compareCommands } from '../kit/compare-commands.ts'
import { composeProject, httpService, idleService } from '../kit/compose-project.ts'
import type { Scenario } from '../kit/scenario.ts'

const FIRST_PORT = 18_100

/** Times `down` of a large project, in turn with Docker Compose. */
export const largeDown: Scenario = {
  name: 'down',
  title: '`down` of a large project',
  run: (context) => {
    const [services, ports] = [context.amount(80, 4), context.amount(20, 2)]
    // Every project has three services, and one port.
    const more = Array.from({ length: services - 3 }, (_, index) => [
      `app${index}`,
      index < ports - 1 ? { ...httpService, ports: [`${FIRST_PORT + 1 + index}:80`] } : idleService,
    ])
    const project = composeProject(
      context.cluster.folder,
      { name: 'sntest-large', port: FIRST_PORT, more: Object.fromEntries(more) },
      context.signal,
    )
    context.atEnd(async () => {
      await project.serfnode('down')
      await project.compose('down')
    })
    return compareCommands(context, {
      name: `\`down\` of ${services} services with ${ports} ports`,
      measured:
        "the whole command; the containers exit at once. Serfnode also removes a forwarder for each port, and the host's node and router",
      runs: 1,
      atMost: 1.5,
      prepare: (tool) => project[tool]('up', '-d'),
      run: (tool) => project[tool]('down'),
    })
  },
}
