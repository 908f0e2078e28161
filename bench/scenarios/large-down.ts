import { BASE, IMAGE } from '../../test/support/images.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { compareCommands, unlessNetworkStays } from '../kit/compare-commands.ts'
import { httpService, idleService } from '../kit/compose-project.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { composeOn } from '../lab/compose-on.ts'
import { withLab } from '../lab/with-lab.ts'

const FIRST_PORT = 18_100
/** More starts at once can keep a small machine's engine from answering. */
const BATCH = 20

const measure = async (context: ScenarioContext, lab: Lab) => {
  const [services, ports] = [context.amount(80, 4), context.amount(20, 2)]
  // Every project has three services, and one port.
  const more = Array.from({ length: services - 3 }, (_, index) => [
    `app${index}`,
    index < ports - 1 ? { ...httpService, ports: [`${FIRST_PORT + index}:80`] } : idleService,
  ])
  const compose = await composeOn(context, lab.host('h1'), Object.fromEntries(more))
  return compareCommands(context, {
    name: `\`down\` of ${services} services with ${ports} ports`,
    measured:
      "the whole command; the containers exit at once. Serfnode also removes a forwarder for each port, and the host's node and router",
    runs: 3,
    atMostMs: (peerMs) => 1.5 * peerMs,
    prepare: async (tool) => {
      const names = ['web', ...more.map(([name]) => `${name}`)]
      while (names.length > 0) await compose(tool, ['up', '-d', ...names.splice(0, BATCH)])
    },
    run: (tool) =>
      compose(tool, ['down']).catch(tool === 'compose' ? unlessNetworkStays : undefined),
  })
}

/**
 * Times `down` of a large project, in turn with Docker Compose. It gets an engine of its own, because
 * Docker 20.10 may miscount that many containers, and then keeps their network until it restarts.
 */
export const largeDown: Scenario = {
  name: 'down',
  title: '`down` of a large project',
  run: (context) => withLab(context, 1, (lab) => measure(context, lab), [IMAGE, BASE]),
}
