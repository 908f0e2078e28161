import assert from 'node:assert/strict'
import { commandOn } from '../../test/support/lab/command.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { joinHosts, serving, untilSettled, up } from '../../test/support/lab/shop.ts'
import { installSshKey, openSsh } from '../../test/support/lab/ssh.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }
const MEMORY = `${ENV.HOME}/.config/serfnode/clusters/shop.json`

/** h2 is also the laptop, and logs in to itself. */
const measure = async (context: ScenarioContext, lab: Lab): Promise<Figure[]> => {
  const [h1, h2] = [lab.host('h1'), lab.host('h2')]
  await installSshKey(h2, await openSsh(lab))
  await up(h1, { services: { web: serving('one') } })
  await joinHosts(h1, [h2])
  await untilSettled(h1, 2)
  const time = async (...argv: string[]): Promise<number> => {
    const start = performance.now()
    const { code, stderr } = await commandOn(h2, argv, ENV)
    assert.equal(code, 0, stderr)
    return performance.now() - start
  }
  await time('context', 'add', h1.address, '--name', 'shop')
  const withDeadHostFirst = await h2.exec(['cat', MEMORY])
  await lab.kill('h1')
  await untilSettled(h2, 1)
  const [dead, live]: [number[], number[]] = [[], []]
  for (let count = 0; count < context.runs(7); count++) {
    await h2.write(MEMORY, withDeadHostFirst)
    dead.push(await time('-c', 'shop', 'jobs', 'ls'))
    live.push(await time('-c', 'shop', 'jobs', 'ls'))
  }
  return [
    {
      name: 'a command whose first host is dead',
      measured:
        'the whole of `serfnode -c shop jobs ls` over ssh, after a power cut of the host that answered last',
      unit: 'ms',
      samples: dead,
      plain: { what: 'the next command, which begins with the live host', samples: live },
      target: { of: 'max', atMost: 3_000 },
    },
  ]
}

export const deadFirstHost: Scenario = {
  name: 'dead-first-host',
  title: 'a remembered cluster with a dead host',
  run: (context) => withLab(context, 2, (lab) => measure(context, lab)),
}
