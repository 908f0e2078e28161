import { ensureAptProgram } from '../../scripts/setup/apt.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import {
  DISTANT_LAB,
  FAST_MEGABITS,
  openDistantServers,
} from '../../test/support/lab/distant-servers.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { limitRate, megabytesSent, slowUplink } from '../../test/support/lab/slow-links.ts'
import type { Scenario } from '../kit/scenario.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

type Samples = Record<'hostAdd' | 'nodePackage' | 'build' | 'rsync', number[]>

/** The package is the one large file in the laptop's cache. */
const NODE_PACKAGE = 'find /srv/npm-cache -type f -size +20M'

const measure = async (lab: Lab, samples: Samples): Promise<void> => {
  const { laptop, servers, changeLine } = await openDistantServers(lab)
  await laptop.host.exec(['sh', '-c', 'ln -s "$(command -v rsync)" /srv/bin'])
  await slowUplink(lab, laptop.host)
  const first = lab.host('h1').address
  const sent = (line: string) => megabytesSent(laptop.host, () => laptop.shell(line))
  const addresses = servers.map(({ address }) => address).join(' ')
  samples.hostAdd.push(await sent(`serfnode host add --new shop ${addresses}`))
  const file = (await laptop.host.exec(['sh', '-c', NODE_PACKAGE])).trim()
  samples.nodePackage.push(await sent(`ssh ${first} 'cat >/dev/null' <${file}`))
  const [build, rsync] = ['serfnode up --build', `rsync -a app ${first}:/srv`]
  // The first upload is not measured.
  await limitRate(lab, laptop.host, FAST_MEGABITS)
  await laptop.shell(`${build}; ${rsync}`)
  await limitRate(lab, laptop.host, 10)
  await changeLine('changed')
  samples.build.push(await sent(build))
  samples.rsync.push(await sent(rsync))
}

const toFigures = (samples: Samples): Figure[] => [
  {
    name: 'a first `host add` of three servers: sent by the laptop',
    measured:
      'all bytes on its link of 10 Mbit/s during `host add --new`. The servers have Docker, and a stand-in for Debian that has the packages of the image already',
    unit: 'MB',
    samples: samples.hostAdd,
    plain: { what: "npm's package of Node.js, once over ssh", samples: samples.nodePackage },
    target: { of: 'max', atMost: 55 },
  },
  {
    name: '`up --build` after one changed line: sent by the laptop',
    measured: 'all bytes on that link during the command; the context has 100 MB in 5,000 files',
    unit: 'MB',
    samples: samples.build,
    plain: { what: '`rsync -a` of the context over ssh', samples: samples.rsync },
    target: { of: 'max', atMost: 2 },
  },
]

export const laptopUplink: Scenario = {
  name: 'slow-uplink',
  title: 'a laptop with an uplink of 10 Mbit/s',
  run: async (context) => {
    const samples: Samples = { hostAdd: [], nodePackage: [], build: [], rsync: [] }
    const { hosts, images } = DISTANT_LAB
    await ensureAptProgram('rsync', createSteps(), context.signal)
    await runSeries(context, 'a new lab', context.runs(3), () =>
      withLab(context, hosts, (lab) => measure(lab, samples), images),
    )
    return toFigures(samples)
  },
}
