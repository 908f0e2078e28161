import { run, SHOP_FILE, up } from '../../../test/support/lab/shop.ts'
import type { Figure } from '../../report/figure.ts'
import { runSeries } from '../run-series.ts'
import {
  firstAnswerAt,
  SITE_NAME,
  type SiteLab,
  siteFile,
  untilAnswered,
  WATCH_EVERY_MS,
  watchSite,
} from './site.ts'

const NAMES = 200

export const measureNewRoute = async ({
  context,
  first,
  servers,
  visitor,
}: SiteLab): Promise<Figure[]> => {
  const names = [SITE_NAME, ...Array.from({ length: NAMES - 1 }, (_, n) => `n${n}.test`)]
  const untilEverywhere = (name: string) =>
    Promise.all(servers.map(({ address }) => untilAnswered(visitor, name, address)))
  await up(first, siteFile(names))
  await untilEverywhere(names.at(-1) ?? '')
  const seconds: number[] = []
  const lost: number[] = []
  const remark = await runSeries(context, 'new routes', context.runs(5), async (number) => {
    const name = `new${number}.test`
    names.push(name)
    await first.write(SHOP_FILE, JSON.stringify(siteFile(names)))
    const targets = servers.flatMap(({ address }) => [
      { name, address },
      { name: SITE_NAME, address, method: 'POST' },
    ])
    const [visits, calledAt] = await watchSite(visitor, targets, async () => {
      const at = Date.now()
      await run(first, 'up', '-f', SHOP_FILE)
      await untilEverywhere(name)
      return at
    })
    const servedAt = servers.map(({ address }) =>
      firstAnswerAt(visits.filter((visit) => visit.name === name && visit.address === address)),
    )
    seconds.push((Math.max(...servedAt) - calledAt) / 1000)
    lost.push(visits.filter((visit) => visit.name === SITE_NAME && !visit.isServed).length)
  })
  return [
    {
      name: `${NAMES} names: until a new route is served on all hosts`,
      measured: `from the call of \`up\` until the last of three hosts has answered over HTTPS, asked every ${WATCH_EVERY_MS} ms; each name has its own certificate of the local authority${remark}`,
      unit: 's',
      samples: seconds,
      target: { of: 'median', atMost: 2 },
    },
    {
      name: `${NAMES} names: requests lost meanwhile`,
      measured: `of a POST to another name on each host every ${WATCH_EVERY_MS} ms, each on a new connection`,
      unit: '',
      samples: lost,
      target: { of: 'max', atMost: 0 },
    },
  ]
}
