import { pause } from '../../src/lib/time.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { labNames } from '../../test/support/lab/names.ts'
import { confineToOneCore, HOG } from '../../test/support/lab/one-core.ts'
import { joinHosts, run as runOn, serving, up } from '../../test/support/lab/shop.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { waitFor } from '../lab/orchestrators.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const SERVICES = ['a', 'b', 'c']
/** Under heavy loss, false failovers come in bursts minutes apart, which a short run would miss. */
const LOSSES = [
  { level: 20, periods: 4, atMost: 0 },
  { level: 40, periods: 15, atMost: 3 },
]

type Hosts = readonly [LabHost, LabHost, LabHost]

/** A fault under which every host stays up. `begin` resolves to the function that ends it. */
type Strain = {
  name: string
  method: string
  periods: number
  /** The target: starts in one period. */
  atMost: number
  begin(): Promise<() => Promise<unknown>>
}

const listStrains = (lab: Lab, overloaded: LabHost): Strain[] => [
  ...LOSSES.map(({ level, periods, atMost }) => ({
    name: `${level} % loss`,
    method: 'each host drops this share of incoming packets',
    periods,
    atMost,
    begin: () => lab.loss(level).then(() => () => lab.heal()),
  })),
  {
    name: 'an overloaded host',
    method: 'twelve busy processes share the only core of one host with its engine and containers',
    periods: 4,
    atMost: 0,
    begin: async () => {
      await confineToOneCore(overloaded, labNames(lab.id).cgroup)
      await overloaded.docker('run', '-d', ...HOG)
      return () => overloaded.docker('rm', '-f', 'hog')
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

const measure = async (context: ScenarioContext, lab: Lab): Promise<Figure[]> => {
  const { note, signal } = context
  const hosts: Hosts = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
  const [first, ...others] = hosts
  await up(first, { services: { web: serving('ok') } })
  await joinHosts(first, others)
  await runOn(first, 'down', '-p', 'shop')
  await up(first, { services: Object.fromEntries(SERVICES.map((name) => [name, serving('ok')])) })
  const seconds = context.amount(60, 20)
  const figures: Figure[] = []
  for (const { name, method, periods, atMost, begin } of listStrains(lab, hosts[2])) {
    note(name)
    const samples: number[] = []
    await waitFor('each replica runs once', () => runsEachOnce(hosts), signal)
    const end = await begin()
    // An engine remembers only its latest events, so they are counted in short periods.
    for (let run = 0, since = Date.now(); run < context.runs(periods); run++) {
      await pause(seconds * 1000, signal)
      const until = Date.now()
      samples.push(await countStarts(hosts, since, until))
      since = until
    }
    await end()
    figures.push({
      name: `${name}: false failovers`,
      measured: `starts of containers in ${seconds} s on three hosts with one replica each, while ${method}`,
      unit: '',
      samples,
      target: { of: 'max', atMost },
    })
  }
  return figures
}

/** A host that is only slow must not be taken for a dead one. */
export const falseFailovers: Scenario = {
  name: 'false-failovers',
  title: 'hosts under loss and overload',
  run: (context) => withLab(context, 3, (lab) => measure(context, lab)),
}
