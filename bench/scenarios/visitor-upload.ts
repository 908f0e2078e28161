import assert from 'node:assert/strict'
import { echoing, fetchEcho, trustLocalRoot, untilServed } from '../../test/support/ingress.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { up } from '../../test/support/lab/shop.ts'
import { limitRate, slowUplink } from '../../test/support/lab/slow-links.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { SITE_NAME } from '../lab/ingress/site.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const UPLOADS = [
  { megabits: 10, megabytes: 5 },
  { megabits: 100, megabytes: 50 },
]
const URL = `https://${SITE_NAME}/`

const measure = async (lab: Lab, context: ScenarioContext): Promise<Figure[]> => {
  const [server, from] = [lab.host('h1'), lab.host('h2')]
  await up(server, { services: { web: echoing('1', [SITE_NAME]) } })
  await trustLocalRoot(server, [from])
  await untilServed(URL, { from, at: server.address })
  await slowUplink(lab, from)
  const figures: Figure[] = []
  for (const { megabits, megabytes } of UPLOADS) {
    await limitRate(lab, from, megabits)
    await from.exec(['sh', '-ec', `head -c ${megabytes}MB /dev/urandom >/srv/upload`])
    const time = async (protocol: string): Promise<number> => {
      const flags = [protocol, '-H', 'Expect:', '--data-binary', '@/srv/upload']
      const start = performance.now()
      const { bytes } = await fetchEcho(URL, { from, at: server.address, flags })
      assert.equal(bytes, megabytes * 1e6)
      return (performance.now() - start) / 1000
    }
    const [http2, http1]: [number[], number[]] = [[], []]
    await runSeries(context, `${megabits} Mbit/s`, context.runs(5), async () => {
      http2.push(await time('--http2'))
      http1.push(await time('--http1.1'))
    })
    const figure: Figure = {
      name: `an upload of ${megabytes} MB over HTTP/2 at ${megabits} Mbit/s`,
      measured: 'the whole of `curl`, through a route to an app that counts the bytes',
      unit: 's',
      samples: http2,
      plain: { what: 'the same over HTTP/1.1', samples: http1 },
    }
    figures.push(...withRatio(figure, 1.2))
  }
  return figures
}

export const visitorUpload: Scenario = {
  name: 'visitor-upload',
  title: "a visitor's upload over a slow link",
  run: (context) => withLab(context, 2, (lab) => measure(lab, context)),
}
