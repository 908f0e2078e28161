import { existsSync } from 'node:fs'
import { docker } from '../../test/support/docker.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { readNodeLog, whenLogged } from '../kit/node-log.ts'
import { type RunningNode, removeContainers, startNodes } from '../kit/nodes.ts'
import { createPlainSerfs, untilStatus } from '../kit/plain-serfs.ts'
import { getComponentPid } from '../kit/processes.ts'
import type { Scenario } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

const STEPS = [
  'its agent logs that it stops',
  'its service is hidden',
  'its name is gone everywhere',
  'its children are stopped',
  'its Serf has left and exited',
  'its container exits',
  '`docker stop` returns',
]

/** Measures from `docker stop` of a node until three other nodes have removed its name. */
export const stop: Scenario = {
  name: 'stop',
  title: 'a node is stopped',
  run: async (context) => {
    const { events, signal } = context
    const nodes = await startNodes(context, ['one', 'two', 'three'])
    const plainSerfs = createPlainSerfs(context)
    const serfs = await plainSerfs.startAll(['serf1', 'serf2', 'serf3'])
    const steps = createStepTimes(STEPS)

    const plainStop = async (run: number): Promise<number> => {
      const name = `leaving-serf${run}`
      const container = await plainSerfs.run(name)
      await untilStatus(serfs, name, 'alive', signal)
      const startedAt = Date.now()
      const leaving = untilStatus(serfs, name, 'left', signal).then(() => Date.now())
      const [left] = await Promise.all([leaving, docker('stop', container)])
      await removeContainers(container)
      return (left - startedAt) / 1000
    }

    const nodeStop = async (run: number): Promise<{ gone: number; afterLeave: number }> => {
      const role = `leaving${run}`
      const [node] = await startNodes(context, [role])
      const hasRole = ({ hostsFile }: RunningNode) => lookupAddress(hostsFile, role) !== undefined
      await until(`all have ${role}`, () => nodes.every(hasRole) || undefined, { signal })
      const serf = `/proc/${await getComponentPid(node!.container, 'serf')}`
      const startedAt = Date.now()
      const isGone = () => (nodes.some(hasRole) ? undefined : Date.now())
      const hasLeft = () => (existsSync(serf) ? undefined : Date.now())
      const stopping = docker('stop', node!.container).then(() => Date.now())
      const [gone, left, returned] = await Promise.all([
        until(`${role} is gone`, isGone, { signal }),
        until(`the serf of ${role} has left`, hasLeft, { signal }),
        stopping,
      ])
      const log = await readNodeLog(node!.container)
      steps.add(startedAt, {
        'its agent logs that it stops': whenLogged(log, /^stopping/),
        'its service is hidden': whenLogged(
          log,
          /^other nodes no longer see the service/,
          startedAt,
        ),
        'its name is gone everywhere': gone,
        'its children are stopped': whenLogged(log, /^the children are stopped/),
        'its Serf has left and exited': left,
        'its container exits': await events.next(node!.container, 'die', startedAt),
        '`docker stop` returns': returned,
      })
      await removeContainers(node!.container, node!.child)
      return { gone: (gone - startedAt) / 1000, afterLeave: Math.max(0, gone - left) / 1000 }
    }

    const runs: { gone: number; afterLeave: number; plain: number }[] = []
    for (let run = 1; run <= context.runs(30); run += 1) {
      context.note(`run ${run}`)
      const plain = await plainStop(run)
      runs.push({ plain, ...(await nodeStop(run)) })
    }
    const figures: Figure[] = [
      {
        name: "a stopped node's name is gone",
        measured:
          'from the call of `docker stop` for a node whose child exits immediately until none of the hosts files of three other nodes has its role; compared: from the call of `docker stop` for a bare Serf agent until three others list it as left',
        unit: 's',
        samples: runs.map(({ gone }) => gone),
        plain: { what: 'bare Serf', samples: runs.map(({ plain }) => plain) },
        target: { of: 'max', atMost: 3 },
        steps: steps.samples,
      },
      {
        name: "a stopped node's name is gone, time after Serf has left",
        measured:
          "the part of that time after the node's Serf has left and its process has exited; 0 when the name was gone before that, since a node hides its service first",
        unit: 's',
        samples: runs.map(({ afterLeave }) => afterLeave),
        target: { of: 'max', atMost: 1 },
      },
    ]
    return figures
  },
}
