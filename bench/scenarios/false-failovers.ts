import { pause } from '../../src/lib/time.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { labNames } from '../../test/support/lab/names.ts'
import { confineToOneCore, HOG } from '../../test/support/lab/one-core.ts'
import { serving } from '../../test/support/lab/shop.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { waitFor } from '../lab/orchestrators.ts'
import { type Build, deployWithBuild, openRelease, TODAY } from '../lab/release-hosts.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const VERSION = '1.9.4'
const SERVICES = ['a', 'b', 'c']
/** Under heavy loss, false failovers come in bursts minutes apart: a short run meets those of one side only. */
const LOSSES = [
  { level: 20, periods: 4 },
  { level: 40, periods: 15 },
]

type Hosts = readonly [LabHost, LabHost, LabHost]

/** A fault under which every host stays up. `begin` resolves to the function that ends it. */
type Strain = {
  name: string
  method: string
  periods: number
  begin(): Promise<() => Promise<unknown>>
}

const listStrains = (lab: Lab, overloaded: readonly LabHost[]): Strain[] => [
  ...LOSSES.map(({ level, periods }) => ({
    name: `${level} % loss`,
    method: 'each host drops this share of incoming packets',
    periods,
    begin: () => lab.loss(level).then(() => () => lab.heal()),
  })),
  {
    name: 'an overloaded host',
    method: 'twelve busy processes share the only core of one host with its engine and containers',
    periods: 4,
    begin: async () => {
      for (const host of overloaded) {
        await confineToOneCore(host, labNames(lab.id).cgroup)
        await host.docker('run', '-d', ...HOG)
      }
      return () => Promise.all(overloaded.map((host) => host.docker('rm', '-f', 'hog')))
    },
  },
]

const countLines = async (hosts: Hosts, argv: string[]): Promise<number> => {
  const outputs = await Promise.all(hosts.map((host) => host.docker(...argv)))
  return outputs.flatMap((text) => text.match(/^shop-/gm) ?? []).length
}

/** The times are in Unix ms. */
const countStarts = (hosts: Hosts, since: number, until: number): Promise<number> =>
  countLines(hosts, [
    ...['events', '--since', `${since / 1000}`, '--until', `${until / 1000}`],
    ...['--filter', 'event=start', '--format', '{{.Actor.Attributes.name}}'],
  ])

const runsEachOnce = async (hosts: Hosts): Promise<boolean> =>
  (await countLines(hosts, ['ps', '-a', '--format', '{{.Names}}'])) === SERVICES.length

const measure = async (context: ScenarioContext, lab: Lab, old: Build): Promise<Figure[]> => {
  const { note, signal } = context
  const ours: Hosts = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
  const theirs: Hosts = [lab.host('h4'), lab.host('h5'), lab.host('h6')]
  const services = Object.fromEntries(SERVICES.map((name) => [name, serving('ok')]))
  await Promise.all([
    deployWithBuild(TODAY, ours, services, signal),
    deployWithBuild(old, theirs, services, signal),
  ])
  const seconds = context.amount(60, 20)
  const figures: Figure[] = []
  for (const { name, method, periods, begin } of listStrains(lab, [ours[2], theirs[2]])) {
    note(name)
    const [samples, plain] = [[] as number[], [] as number[]]
    for (const hosts of [ours, theirs])
      await waitFor('each replica runs once', () => runsEachOnce(hosts), signal)
    const end = await begin()
    // An engine remembers only its latest events, so they are counted in short periods.
    for (let run = 0, since = Date.now(); run < context.runs(periods); run++) {
      await pause(seconds * 1000, signal)
      const until = Date.now()
      samples.push(await countStarts(ours, since, until))
      plain.push(await countStarts(theirs, since, until))
      since = until
    }
    await end()
    figures.push({
      name: `${name}: false failovers, beside ${VERSION}`,
      measured: `starts of containers in ${seconds} s on three hosts with one replica each, while ${method}; compared: the same with ${VERSION}, at the same time`,
      unit: '',
      samples,
      plain: { what: `Serfnode ${VERSION}`, samples: plain },
      target: { of: 'max', atMost: Math.max(...plain) },
    })
  }
  return figures
}

/** A faster failover must not take a host that is only slow for a dead one more often. */
export const falseFailovers: Scenario = {
  name: 'false-failovers',
  title: `hosts under loss and overload, beside those of ${VERSION}`,
  run: async (context) => {
    const old = await openRelease(context, VERSION)
    return withLab(context, 6, (lab) => measure(context, lab, old), [IMAGE, old.image])
  },
}
