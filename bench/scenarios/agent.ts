import { readFileSync, writeFileSync } from 'node:fs'
import { pause } from '../../src/lib/time.ts'
import { containerFingerprint } from '../../test/support/node.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { readNodeLog, whenLogged } from '../kit/node-log.ts'
import { type RunningNode, startNodes } from '../kit/nodes.ts'
import { getComponentPid } from '../kit/processes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

/** A restarted agent that touches its children does so within this time. */
const SETTLE_MS = 700

const isGone = (pid: number): boolean => {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return true
  }
}

/** Removes a name from the hosts file. Only a working agent puts it back. */
const removeName = (path: string, name: string): void => {
  const lines = readFileSync(path, 'latin1').split('\n')
  writeFileSync(path, lines.filter((line) => !line.includes(` ${name} `)).join('\n'), 'latin1')
}

const killAgent = async (
  { signal }: ScenarioContext,
  node: RunningNode,
  lost: string,
): Promise<{ startedAt: number; serves: number }> => {
  const pid = await getComponentPid(node.container, 'agent')
  const startedAt = Date.now()
  process.kill(pid, 'SIGKILL')
  await until('the agent is dead', () => isGone(pid) || undefined, { signal })
  removeName(node.hostsFile, lost)
  await until(`${lost} is back`, () => lookupAddress(node.hostsFile, lost), { signal })
  return { startedAt, serves: Date.now() }
}

/** Kills the agent and waits until it maintains the hosts file again. Children must be unaffected. */
export const agent: Scenario = {
  name: 'agent',
  title: 'the agent is killed with -9',
  run: async (context) => {
    const nodes = await startNodes(context, ['one', 'two', 'three'])
    const fingerprints = () => Promise.all(nodes.map(({ child }) => containerFingerprint(child)))
    const steps = createStepTimes(['the new agent is connected to Serf', 'it serves'])
    const [served, touched]: [number[], number[]] = [[], []]
    await pause(SETTLE_MS, context.signal)
    let before = await fingerprints()
    for (let run = 0; run < context.runs(100); run += 1) {
      context.note(`run ${run + 1}`)
      const node = nodes[run % nodes.length]!
      const lost = nodes[(run + 1) % nodes.length]!.role
      const { startedAt, serves } = await killAgent(context, node, lost)
      served.push((serves - startedAt) / 1000)
      await pause(SETTLE_MS, context.signal)
      const after = await fingerprints()
      touched.push(after.filter((fingerprint, index) => fingerprint !== before[index]).length)
      before = after
      steps.add(startedAt, {
        'the new agent is connected to Serf': whenLogged(
          await readNodeLog(node.container),
          /^serf is up/,
          startedAt,
        ),
        'it serves': serves,
      })
    }
    const figures: Figure[] = [
      {
        name: 'a killed agent serves again',
        measured:
          "from a SIGKILL to the agent until the new agent has read Serf's list and written the hosts file. The bench takes the line of another node's role out of that file as soon as the agent is dead, and waits until the line is back",
        unit: 's',
        samples: served,
        target: { of: 'max', atMost: 2 },
        steps: steps.samples,
      },
      {
        name: 'children disturbed when an agent is killed',
        measured:
          'children of the three nodes that have a different container, process or start time 0.7 s after the agent serves again, or in the runs that follow',
        unit: '',
        samples: touched,
        target: { of: 'max', atMost: 0 },
      },
    ]
    return figures
  },
}
