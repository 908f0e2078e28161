import {
  bytesSent,
  type ControlMachine,
  openControlMachine,
} from '../../test/support/ansible/control-machine.ts'
import { inventory, inventoryHosts } from '../../test/support/ansible/inventory.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { openSsh } from '../../test/support/lab/ssh.ts'
import type { Context, Scenario } from '../kit/context.ts'
import type { Figure } from '../kit/figure.ts'
import { series } from '../lab/series.ts'
import { withLab } from '../lab/with-lab.ts'

const HOSTS = 3

/** How long a command took, and the megabytes that a host got, on average. */
type Run = { seconds: number; mb: number }

const timed = async (desk: ControlMachine, line: string): Promise<Run> => {
  const before = await bytesSent(desk)
  const start = performance.now()
  const { code, stderr } = await desk.run(line)
  const seconds = (performance.now() - start) / 1000
  if (code !== 0) throw new Error(`${line}: exit ${code}: ${stderr.slice(-1000)}`)
  return { seconds, mb: ((await bytesSent(desk)) - before) / 1e6 / HOSTS }
}

const UP = 'deploy/deploy.sh'
const DOWN = `${UP} stop`

type Runs = { absent: Run[]; again: Run[]; present: Run[] }

const measure = async (
  lab: Lab,
  desk: ControlMachine,
  { absent, again, present }: Runs,
): Promise<void> => {
  absent.push(await timed(desk, UP))
  again.push(await timed(desk, UP))
  await timed(desk, DOWN)
  present.push(await timed(desk, UP))
  await timed(desk, DOWN)
  for (const host of lab.hosts) await host.docker('rmi', IMAGE)
}

const figuresOf = (runs: Runs): Figure[] => {
  const ends = 'until it ends, which is when all nodes see each other'
  const pair = (name: string, measured: string, all: readonly Run[]): Figure[] => [
    { name, measured, unit: 's', samples: all.map(({ seconds }) => seconds) },
    {
      name: `${name}: sent to each host`,
      measured: 'bytes that the machine with Ansible sent, divided by the number of hosts',
      unit: 'MB',
      samples: all.map(({ mb }) => mb),
    },
  ]
  return [
    ...pair('`deploy.sh` to 3 hosts without images', `from the command ${ends}`, runs.absent),
    ...pair('`deploy.sh` to 3 hosts with images', `from the command ${ends}`, runs.present),
    ...pair('`deploy.sh` again, nothing to do', 'the whole command', runs.again),
  ]
}

/** Ansible from a desk of its own; all hosts and the desk share the processors of one machine. */
export const deploy: Scenario = {
  name: 'deploy',
  title: 'a cluster on bare hosts, by Ansible',
  run: (context: Context) =>
    withLab(
      context,
      HOSTS,
      async (lab) => {
        const desk = await openControlMachine(lab, await openSsh(lab))
        context.atEnd(desk.close)
        await desk.write('deploy/hosts', inventory(inventoryHosts(lab)))
        const runs: Runs = { absent: [], again: [], present: [] }
        await series(context, 'in turns', context.runs(5), () => measure(lab, desk, runs))
        return figuresOf(runs)
      },
      [],
    ),
}
