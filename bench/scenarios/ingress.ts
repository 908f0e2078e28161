import { ensureProgram } from '../../scripts/setup/conda.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { deployOnAll, trustLocalRoot } from '../../test/support/ingress.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { up } from '../../test/support/lab/shop.ts'
import { PartialFailure } from '../kit/partial-failure.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { measureFloating } from '../lab/ingress/measure-floating.ts'
import { measureMemory } from '../lab/ingress/measure-memory.ts'
import { measureNewRoute } from '../lab/ingress/measure-new-route.ts'
import { measureRequests } from '../lab/ingress/measure-requests.ts'
import { OTHER_PROXIES } from '../lab/ingress/other-proxies.ts'
import { SITE_NAME, siteFile, untilAnswered } from '../lab/ingress/site.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const measure = async (lab: Lab, context: ScenarioContext): Promise<Figure[]> => {
  const [first, servers, visitor] = [lab.host('h1'), lab.hosts.slice(0, 3), lab.host('h4')]
  const site = { context, lab, first, servers, visitor }
  await deployOnAll({ hosts: servers }, siteFile())
  context.note('memory')
  const figures = await measureMemory(site, async () => {
    await up(first, siteFile([SITE_NAME]))
    await trustLocalRoot(first, [first, visitor])
    for (const { address } of servers) await untilAnswered(visitor, SITE_NAME, address)
  })
  context.note('requests')
  for (const next of [measureRequests, measureNewRoute, measureFloating]) {
    const more = await next(site).catch((cause: unknown) => {
      throw new PartialFailure(figures, 'a later part failed', { cause })
    })
    figures.push(...more)
  }
  return figures
}

export const ingress: Scenario = {
  name: 'ingress',
  title: 'HTTPS by host name on three hosts',
  run: async (context) => {
    for (const { container } of OTHER_PROXIES)
      await ensureProgram(container, createSteps(), context.signal)
    return withLab(context, 4, (lab) => measure(lab, context))
  },
}
