import { BASE, IMAGE } from '../../test/support/images.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { megabytesReceived } from '../../test/support/lab/link-bytes.ts'
import { joinHosts, run, SHOP_FILE, up } from '../../test/support/lab/shop.ts'
import { openSsh } from '../../test/support/lab/ssh.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const LIBRARIES_MB = 100

/** A service on h2 whose image differs between versions only in its last line. */
const shop = (version: number) => {
  const steps = [
    `FROM ${BASE}`,
    `RUN head -c ${LIBRARIES_MB}MB /dev/urandom >/libraries`,
    `RUN echo ${version} >/program`,
  ]
  const web = {
    build: { dockerfile_inline: steps.join('\n') },
    command: 'sleep 1d',
    stop_signal: 'SIGKILL',
    deploy: { placement: { constraints: ['node.hostname == h2'] } },
  }
  return { services: { web } }
}

const measure = async (lab: Lab, context: ScenarioContext): Promise<Figure[]> => {
  const [h1, h2] = [lab.host('h1'), lab.host('h2')]
  const { key, knownHosts } = await openSsh(lab)
  const ssh = `ssh -i ${key} -o UserKnownHostsFile=${knownHosts} root@${h2.address}`
  await up(h1, { services: { web: { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' } } })
  await joinHosts(h1, [h2])
  await up(h1, shop(0))
  const [ours, plain]: [number[], number[]] = [[], []]
  await runSeries(context, 'alternating', context.runs(3), async (version) => {
    await h1.write(SHOP_FILE, JSON.stringify(shop(version)))
    ours.push(await megabytesReceived(h2, () => run(h1, 'up', '-f', SHOP_FILE, '--build')))
    const copy = `docker save shop-web | ${ssh} docker load`
    plain.push(await megabytesReceived(h2, () => h1.exec(['sh', '-ec', copy])))
  })
  return [
    {
      name: '`up --build` after one changed line: sent to the other host',
      measured: `all bytes that the host of the replica received during the command; the image is Debian with a layer of ${LIBRARIES_MB} MB`,
      unit: 'MB',
      samples: ours,
      plain: { what: '`docker save` into `docker load` over ssh', samples: plain },
    },
  ]
}

export const imageUpdate: Scenario = {
  name: 'image-update',
  title: 'a changed line of an image, to another host',
  run: (context) => withLab(context, 2, (lab) => measure(lab, context), [IMAGE, BASE]),
}
