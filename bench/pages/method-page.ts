import { renderMethods } from '../report/render-methods.ts'
import { renderTable } from '../report/table.ts'
import { type SavedResults, type SavedScenario, selectScenarios } from './results.ts'
import { SECTIONS } from './sections.ts'

const INTRO = `# How the figures are measured

This page describes the numbers in [figures.md](figures.md). Both pages are generated from
[results.json](results.json), so do not edit them. The [README](README.md) explains how to run and add a scenario.

## Rules

- Serfnode and its peer are measured in the same run, alternately or side by side, so that drift on the machine
  affects both. The exception is key rotation, which is measured first with nodes and then with bare Serf.
- Scenarios are measured independently, and not all at the same commit or under the same load. Compare numbers
  within a row, rather than across scenarios.
- The benchmark observes from outside: it reads the hosts files where the engine stores them, and uses its own clock.
- The p95 is the smallest sample that 95 % of the samples do not exceed. With fewer than 20 samples, it is the
  highest one. Some figures have fewer samples than their scenario takes by default: see the column n.
- A sample that times out counts as the timeout, and the figure says so.
- A megabyte is 10^6 bytes.
- Several hosts are simulated in a lab on one machine. Each has its own network, processes and engine, and all
  share the CPUs.

## Not measured

- **Other tools**: Serfnode is compared with plain Docker, bare Serf agents, Docker Compose and Docker
  Swarm, its ingress with Caddy and Traefik, and its blocking queries with Consul. A row that names none of them has no comparison.
- **Swarm's encrypted overlay and virtual addresses**: the machine's kernel has neither ESP nor IPVS.
- **arm64**: the image has run only under emulation, which says nothing about its speed.
- **Two machines on a real network**: the relay's throughput is limited by the CPUs that the lab's hosts share.
- **Repeated waits for bare Serf**: where it never rejoins, the benchmark waits for it only once per lab. A killed
  bare Serf agent takes about half a minute to rejoin, so it is measured in every eighth run.`

/** The load differs between scenarios, so each scenario's section shows its own. */
const LOAD_KEYS = ['load before', 'load during']

const renderMachine = (scenarios: readonly SavedScenario[]): string => {
  const keys = new Set(scenarios.flatMap(({ machine }) => Object.keys(machine)))
  const rows = [...keys]
    .filter((key) => !LOAD_KEYS.includes(key))
    .map((key) => {
      const values = new Set(scenarios.flatMap(({ machine }) => machine[key] ?? []))
      return [key, [...values].join('; or ')]
    })
  const unrecorded = scenarios
    .filter(({ machine }) => machine['system'] === undefined)
    .map(({ scenario }) => `\`${scenario}\``)
  return [
    renderTable(['property', 'value'], rows),
    '[results.json](results.json) has the values for each scenario.' +
      (unrecorded.length > 0 ? ` They are incomplete for ${unrecorded.join(', ')}.` : ''),
  ].join('\n\n')
}

const renderScenario = ({ scenario, title, tookS, machine, figures }: SavedScenario): string => {
  const details = [
    `\`npm run bench -- ${scenario}\``,
    ...(tookS === undefined ? [] : [`duration: ${tookS} s`]),
    ...LOAD_KEYS.flatMap((key) => (key in machine ? [`${key}: ${machine[key]}`] : [])),
  ]
  return [
    `### ${title[0]?.toUpperCase()}${title.slice(1)}`,
    details.join('; '),
    renderMethods(figures),
  ].join('\n\n')
}

/** Renders bench/method.md. */
export const renderMethodPage = (saved: SavedResults): string => {
  const names = SECTIONS.flatMap((section) => section.scenarios)
  const scenarios = selectScenarios(saved, names)
  return `${[
    INTRO,
    '## The machine',
    renderMachine(scenarios),
    '## Scenarios',
    'The text after "compared" describes the peer in the same table row. The load is the load average of the machine, before or during the measurement.',
    ...scenarios.map(renderScenario),
  ].join('\n\n')}\n`
}
