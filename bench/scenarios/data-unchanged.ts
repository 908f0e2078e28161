import assert from 'node:assert/strict'
import { pause } from '../../src/lib/time.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { joinHosts, run, serving, up } from '../../test/support/lab/shop.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { volumeFolder } from '../lab/data/written-service.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import { type Figure, withRatio } from '../report/figure.ts'

/** The next copy reads a file again that was younger than 30 s. */
const SETTLING_MS = 32_000
const FILL_TIMEOUT_MS = 900_000
const SUM = 'cat $(ls) | cksum'

const shop = (volume: object) => ({
  services: {
    large: { ...serving('large'), volumes: ['large:/data'] },
    small: { ...serving('small'), volumes: ['small:/data'] },
  },
  volumes: { large: volume, small: volume },
})

const measure = async (lab: Lab, context: ScenarioContext): Promise<Figure[]> => {
  const [h1, h2] = [lab.host('h1'), lab.host('h2')]
  const inFolder = (host: typeof h1, folder: string, script: string) =>
    host.exec(['sh', '-ec', `cd ${folder}; ${script}`], { timeoutMs: FILL_TIMEOUT_MS })
  const copy = async (...args: string[]): Promise<number> => {
    const start = performance.now()
    await run(h1, 'volume', 'copy', ...args)
    return (performance.now() - start) / 1000
  }
  await up(h1, shop({}))
  context.note('writing the files')
  for (const [name, count] of Object.entries({ large: context.amount(2_000, 200), small: 20 }))
    await inFolder(
      h1,
      volumeFolder(`shop_${name}`),
      `head -c ${count}MB /dev/urandom | split -a 4 -b 1MB`,
    )
  await Promise.all([
    joinHosts(h1, [h2], ['-v', 'serfnode-host:/var/lib/serfnode']),
    pause(SETTLING_MS, context.signal),
  ])
  await up(h1, shop({ 'x-serfnode': { standby: '1h' } }))
  context.note('taking the first copies')
  for (const name of ['large', 'small']) await copy(name)
  const [large, small, verified]: [number[], number[], number[]] = [[], [], []]
  const remark = await runSeries(context, 'copies', context.runs(5), async () => {
    verified.push(await copy('--force', 'large'))
    small.push(await copy('small'))
    large.push(await copy('large'))
  })
  assert.equal(
    await inFolder(h2, `${volumeFolder('shop_large.standby*')}/[0-9]*`, SUM),
    await inFolder(h1, volumeFolder('shop_large'), SUM),
  )
  const unchanged: Figure = {
    name: 'a standby copy of an unchanged 2 GB volume',
    measured: `\`volume copy\` from its start to its exit; each file has 1 MB of random bytes${remark}`,
    unit: 's',
    samples: large,
    plain: { what: 'the same for 20 MB', samples: small },
  }
  const daily: Figure = {
    name: 'the same once a day, when both hosts read all of it',
    measured: '`volume copy --force`, with the files in the page cache',
    unit: 's',
    samples: verified,
  }
  return [...withRatio(unchanged, 2), daily]
}

export const dataUnchanged: Scenario = {
  name: 'data-unchanged',
  title: 'standby copies of a volume that has not changed',
  run: (context) => withLab(context, 2, (lab) => measure(lab, context)),
}
