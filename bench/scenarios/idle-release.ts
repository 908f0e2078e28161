import { testCluster } from '../../test/support/cluster.ts'
import { docker, sweep } from '../../test/support/docker.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { CHARGED_MEMORY } from '../kit/cgroup.ts'
import {
  EVERY_S,
  findIds,
  idleServices,
  SERVICES,
  type Subjects,
  watchCost,
} from '../kit/idle-cost.ts'
import { nodeFile, startNodes } from '../kit/nodes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { type Build, deployWithBuild, openRelease, TODAY } from '../lab/release-hosts.ts'
import { withLab } from '../lab/with-lab.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const VERSION = '1.9.4'
/** Long enough for two rounds of the checks that run once a minute. */
const WATCH_S = 120

const startIdleNodes = async (
  context: Pick<ScenarioContext, 'cluster' | 'signal'>,
  { image }: Build,
): Promise<Subjects> => {
  const nodes = await startNodes(context, ['one', 'two', 'three'], nodeFile('app'), image)
  return Promise.all(nodes.map(({ container }) => findIds(docker, container)))
}

const startIdleHosts = async (
  { signal }: ScenarioContext,
  build: Build,
  lab: Lab,
  [first, second, third]: readonly [string, string, string],
): Promise<Subjects> => {
  const hosts = [lab.host(first), lab.host(second), lab.host(third)] as const
  await deployWithBuild(build, hosts, idleServices(), signal)
  return Promise.all(hosts.map((host) => findIds(host.docker, 'serfnode-host', 'serfnode-router')))
}

const compare = async (
  context: ScenarioContext,
  subject: { name: string; setup: string },
  both: readonly Subjects[],
): Promise<Figure[]> => {
  const [today, old] = await Promise.all(both.map((ids) => watchCost(context, ids, WATCH_S)))
  const toFigures = (kind: 'charged' | 'cpu', name: string, measured: string): Figure[] =>
    withRatio(
      {
        name: `${name} of ${subject.name}, beside ${VERSION}`,
        measured,
        unit: kind === 'cpu' ? '%' : 'MB',
        samples: today?.[kind] ?? [],
        plain: { what: `Serfnode ${VERSION}`, samples: old?.[kind] ?? [] },
      },
      1,
    )
  const method = `${CHARGED_MEMORY}, of ${subject.setup}, every ${EVERY_S} s for ${WATCH_S} s; compared: the same with ${VERSION}, at the same time`
  return [
    ...toFigures('charged', 'memory', method),
    ...toFigures('cpu', 'CPU', 'the CPU time of the same cgroups, in percent of one core'),
  ]
}

/** Idle nodes and hosts must cost no more than those of an earlier release. */
export const idleRelease: Scenario = {
  name: 'idle-release',
  title: `idle nodes and hosts, beside those of ${VERSION}`,
  run: async (context) => {
    const { atEnd, note, signal } = context
    const old = await openRelease(context, VERSION)
    const cluster = testCluster('bench-old-idle')
    atEnd(async () => {
      // Disposing of one cluster prints the logs of all containers that are left.
      for (const each of [context.cluster, cluster]) sweep(each.cluster)
      cluster[Symbol.dispose]()
    })
    const measure = async (lab: Lab): Promise<Figure[]> => {
      note('starting hosts and nodes')
      const hosts = await Promise.all([
        startIdleHosts(context, TODAY, lab, ['h1', 'h2', 'h3']),
        startIdleHosts(context, old, lab, ['h4', 'h5', 'h6']),
      ])
      const nodes = await Promise.all([
        startIdleNodes(context, TODAY),
        startIdleNodes({ cluster, signal }, old),
      ])
      note('measuring')
      const setup = `the node and the router of each of three hosts with ${SERVICES} services in all, and with wireguard-go`
      const figures = await Promise.all([
        compare(context, { name: 'an idle node', setup: 'each of three nodes' }, nodes),
        compare(context, { name: 'an idle host', setup }, hosts),
      ])
      return figures.flat()
    }
    return withLab(context, 6, measure, [IMAGE, old.image])
  },
}
