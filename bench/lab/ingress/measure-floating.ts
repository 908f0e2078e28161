import assert from 'node:assert/strict'
import { eventually } from '../../../test/support/eventually.ts'
import type { LabHost } from '../../../test/support/lab/host.ts'
import { SUBNET } from '../../../test/support/lab/names.ts'
import { run, untilSettled } from '../../../test/support/lab/shop.ts'
import type { Figure } from '../../report/figure.ts'
import { runSeries } from '../run-series.ts'
import {
  firstAnswerAt,
  SITE_NAME,
  type SiteLab,
  untilAnswered,
  WATCH_EVERY_MS,
  watchSite,
} from './site.ts'

const ADDRESS = `${SUBNET}.250`

const findHolder = async (servers: readonly LabHost[]): Promise<LabHost> => {
  const found = await Promise.all(
    servers.map((host) => host.exec(['ip', 'address', 'show', 'to', ADDRESS])),
  )
  const [holder, second] = servers.filter((_, index) => found[index])
  assert.ok(holder && !second, `not exactly one host has ${ADDRESS}`)
  return holder
}

/** Leaves the last holder switched off. */
export const measureFloating = async ({
  context,
  lab,
  first,
  servers,
  visitor,
}: SiteLab): Promise<Figure[]> => {
  await run(first, 'host', 'set', `floating_address=${ADDRESS}`)
  const samples: number[] = []
  let victim: LabHost | undefined
  const remark = await runSeries(context, 'power cuts', context.runs(4), async () => {
    if (victim) await lab.boot(victim.name)
    await untilSettled(victim ?? first, servers.length)
    for (const address of [...servers.map((host) => host.address), ADDRESS])
      await untilAnswered(visitor, SITE_NAME, address)
    victim = await eventually(() => findHolder(servers))
    const { name } = victim
    const [visits, cut] = await watchSite(
      visitor,
      [{ name: SITE_NAME, address: ADDRESS }],
      async () => {
        const at = Date.now()
        await lab.kill(name)
        const end = Date.now()
        await untilAnswered(visitor, SITE_NAME, ADDRESS)
        return { at, end }
      },
    )
    samples.push((firstAnswerAt(visits.filter(({ at }) => at > cut.end)) - cut.at) / 1000)
  })
  return [
    {
      name: "the floating address's holder dies: until the site answers",
      measured: `from the power cut until the first answer to a later request; a machine on the same LAN connects every ${WATCH_EVERY_MS} ms, and each host has a replica${remark}`,
      unit: 's',
      samples,
      target: { of: 'max', atMost: 6 },
    },
  ]
}
