// Times what is done to a server on purpose, from a laptop.
import assert from 'node:assert/strict'
import { BASE, IMAGE } from '../../test/support/images.ts'
import { commandOn } from '../../test/support/lab/command.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { REBOOT_FLAGS, serveReboots } from '../../test/support/lab/reboots.ts'
import { SHOP_FILE } from '../../test/support/lab/shop.ts'
import { installSshKey, openSsh, startSshd } from '../../test/support/lab/ssh.ts'
import { compareCommands } from '../kit/compare-commands.ts'
import { httpService } from '../kit/compose-project.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv', COMPOSE_FILE: SHOP_FILE }

/** h3 is worked on. h4 is the laptop, whose engine runs the peer. */
const measure = async (context: ScenarioContext, lab: Lab): Promise<Figure[]> => {
  const [h3, laptop, ssh] = [lab.host('h3'), lab.host('h4'), await openSsh(lab)]
  await installSshKey(laptop, ssh)
  const serfnode = async (...argv: string[]): Promise<void> => {
    const { code, stderr } = await commandOn(laptop, argv, ENV)
    assert.equal(code, 0, stderr)
  }
  const shell = (script: string) => laptop.exec(['sh', '-ec', script])
  const boot = (host: LabHost) => lab.boot(host.name).then(() => startSshd(host, ssh))
  const reboots = serveReboots(lab, boot)
  context.atEnd(reboots.close)
  await serfnode(
    'host',
    'add',
    '--new',
    'shop',
    ...lab.hosts.slice(0, 3).map((each) => each.address),
  )
  await serfnode('context', 'use', 'shop')

  const figures: Figure[] = []
  for (const count of [1, context.amount(10, 2)]) {
    const startPlain = `seq ${count} | xargs -P0 -I@ docker run -d --restart always --stop-signal KILL ${BASE} sleep 1d`
    const removePlain = 'docker ps -aq | xargs -r docker rm -f'
    const spreadAgain = async (): Promise<void> => {
      await serfnode('host', 'undrain', 'h3')
      for (const scale of [0, 3 * count]) {
        const web = { ...httpService, expose: ['80'], scale }
        await laptop.write(SHOP_FILE, JSON.stringify({ services: { web } }))
        await serfnode('up')
      }
      const running = await h3.docker('ps', '-q', '--filter', 'name=shop-web')
      assert.equal(running.match(/\S+/g)?.length, count)
    }
    const rows = [
      {
        argv: ['host', 'drain', 'h3'],
        peer: '`docker run` of as many containers',
        setUp: removePlain,
        plain: () => shell(startPlain),
      },
      {
        argv: ['host', 'reboot', 'h3', '--yes', ...REBOOT_FLAGS],
        peer: 'the reboot alone, with as many containers',
        setUp: `${removePlain}; ${startPlain}`,
        plain: () => lab.stop(laptop.name).then(() => boot(laptop)),
      },
    ]
    for (const { argv, peer, setUp, plain } of rows)
      figures.push(
        ...(await compareCommands(context, {
          name: `\`host ${argv[1]}\` of a host with ${count === 1 ? 'one replica' : `${count} replicas`}`,
          measured:
            'the whole command over ssh, in a cluster of three hosts. A host of the lab reboots without a kernel',
          peer,
          runs: 2,
          prepare: (tool) => (tool === 'serfnode' ? spreadAgain() : shell(setUp)),
          run: (tool) => (tool === 'serfnode' ? serfnode(...argv) : plain()),
        })),
      )
  }
  return figures
}

export const plannedWork: Scenario = {
  name: 'planned-work',
  title: 'a drain and a reboot',
  run: (context) => withLab(context, 4, (lab) => measure(context, lab), [IMAGE, BASE]),
}
