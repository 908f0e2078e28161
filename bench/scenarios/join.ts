import { docker } from '../../test/support/docker.ts'
import { findHostsFile, lookupAddress } from '../kit/hosts-file.ts'
import { readNodeLog, whenLogged } from '../kit/node-log.ts'
import { removeContainers, startNodes } from '../kit/nodes.ts'
import { createPlainSerfs, untilStatus } from '../kit/plain-serfs.ts'
import type { Scenario } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

const STEPS = [
  'its container runs',
  'its Serf is up',
  'its Serf advertises its service',
  'it is in the first file',
  'in the last',
]

type JoinSample = { container: string; seconds: number }

/** A node without children joins three others. Measures until every hosts file has its name. */
export const join: Scenario = {
  name: 'join',
  title: 'a node joins three others',
  run: async (context) => {
    const { cluster, events, signal } = context
    const nodes = await startNodes(context, ['one', 'two', 'three'])
    const plainSerfs = createPlainSerfs(context)
    const serfs = await plainSerfs.startAll(['serf1', 'serf2', 'serf3'])
    const steps = createStepTimes(STEPS)

    const plainJoin = async (run: number): Promise<JoinSample> => {
      const name = `fresh-serf${run}`
      const startedAt = Date.now()
      const container = await plainSerfs.run(name)
      await untilStatus(serfs, name, 'alive', signal)
      return { container, seconds: (Date.now() - startedAt) / 1000 }
    }

    const nodeJoin = async (run: number): Promise<JoinSample> => {
      const role = `fresh${run}`
      const paths = nodes.map(({ hostsFile }) => hostsFile)
      const addedAt = new Map<string, number>()
      // Four files: the new node's own is added as soon as its container exists.
      const poll = (): true | undefined => {
        const fresh = paths.filter((path) => !addedAt.has(path) && lookupAddress(path, role))
        for (const path of fresh) addedAt.set(path, Date.now())
        return addedAt.size === nodes.length + 1 || undefined
      }
      const startedAt = Date.now()
      const starting = cluster.start(role, { role }).then(async (container) => {
        paths.push(await findHostsFile(container))
        return container
      })
      const [node] = await Promise.all([
        starting,
        until(`four hosts files have ${role}`, poll, { signal }),
      ])
      const instants = [...addedAt.values()]
      const log = await readNodeLog(node)
      const lastAt = Math.max(...instants)
      steps.add(startedAt, {
        'its container runs': await events.next(node, 'start', startedAt),
        'its Serf is up': whenLogged(log, /^serf is up/),
        'its Serf advertises its service': whenLogged(log, /^other nodes now see the service/),
        'it is in the first file': Math.min(...instants),
        'in the last': lastAt,
      })
      return { container: node, seconds: (lastAt - startedAt) / 1000 }
    }

    const [joined, plain]: [number[], number[]] = [[], []]
    for (let run = 1; run <= context.runs(30); run += 1) {
      context.note(`run ${run}`)
      const serfSample = await plainJoin(run)
      const nodeSample = await nodeJoin(run)
      plain.push(serfSample.seconds)
      joined.push(nodeSample.seconds)
      // Leave gracefully: failed members would change the conditions of the next run.
      await docker('stop', serfSample.container, nodeSample.container)
      await removeContainers(serfSample.container, nodeSample.container)
    }
    const figure: Figure = {
      name: "a new node's name is in every hosts file",
      measured:
        'from the call of `docker run -d` for a node without children until the hosts files of three running nodes and its own have its role; compared: from the call of `docker run -d` for a bare Serf agent with `-retry-join` until three others list it as alive',
      unit: 's',
      samples: joined,
      plain: { what: 'bare Serf', samples: plain },
      target: { of: 'p95', atMost: 2 },
      steps: steps.samples,
    }
    return [figure]
  },
}
