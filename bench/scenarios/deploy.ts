import {
  bytesSent,
  type ControlMachine,
  openControlMachine,
} from '../../test/support/ansible/control-machine.ts'
import { inventory, inventoryHosts } from '../../test/support/ansible/inventory.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { openSsh } from '../../test/support/lab/ssh.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const HOSTS = 3

/** How long a command took, and the mean megabytes sent to a host. */
type DeploySample = { seconds: number; mb: number }

const timed = async (controlMachine: ControlMachine, line: string): Promise<DeploySample> => {
  const before = await bytesSent(controlMachine)
  const start = performance.now()
  const { code, stderr } = await controlMachine.run(line)
  const seconds = (performance.now() - start) / 1000
  if (code !== 0) throw new Error(`${line}: exit ${code}: ${stderr.slice(-1000)}`)
  return { seconds, mb: ((await bytesSent(controlMachine)) - before) / 1e6 / HOSTS }
}

const UP = 'deploy/deploy.sh'
const DOWN = `${UP} stop`

type DeploySamples = { absent: DeploySample[]; again: DeploySample[]; present: DeploySample[] }

const measure = async (
  lab: Lab,
  controlMachine: ControlMachine,
  { absent, again, present }: DeploySamples,
): Promise<void> => {
  absent.push(await timed(controlMachine, UP))
  again.push(await timed(controlMachine, UP))
  await timed(controlMachine, DOWN)
  present.push(await timed(controlMachine, UP))
  await timed(controlMachine, DOWN)
  for (const host of lab.hosts) await host.docker('rmi', IMAGE)
}

const toFigures = (runs: DeploySamples): Figure[] => {
  const endCondition = 'until it exits, which is when all nodes see each other'
  const pair = (name: string, measured: string, samples: readonly DeploySample[]): Figure[] => [
    { name, measured, unit: 's', samples: samples.map(({ seconds }) => seconds) },
    {
      name: `${name}: sent to each host`,
      measured: 'bytes that the machine with Ansible sent, divided by the number of hosts',
      unit: 'MB',
      samples: samples.map(({ mb }) => mb),
    },
  ]
  return [
    ...pair(
      '`deploy.sh` to 3 hosts without images',
      `from the command ${endCondition}`,
      runs.absent,
    ),
    ...pair('`deploy.sh` to 3 hosts with images', `from the command ${endCondition}`, runs.present),
    ...pair('`deploy.sh` again, nothing to do', 'the whole command', runs.again),
  ]
}

/** Runs Ansible from a separate control machine. It shares this machine's CPUs with all hosts. */
export const deploy: Scenario = {
  name: 'deploy',
  title: 'a cluster on bare hosts, by Ansible',
  run: (context: ScenarioContext) =>
    withLab(
      context,
      HOSTS,
      async (lab) => {
        const controlMachine = await openControlMachine(lab, await openSsh(lab))
        context.atEnd(controlMachine.close)
        await controlMachine.write('deploy/hosts', inventory(inventoryHosts(lab)))
        const runs: DeploySamples = { absent: [], again: [], present: [] }
        await runSeries(context, 'alternating', context.runs(5), () =>
          measure(lab, controlMachine, runs),
        )
        return toFigures(runs)
      },
      [],
    ),
}
