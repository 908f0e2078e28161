import { renderMeasured } from '../kit/measured.ts'
import { renderTable } from '../kit/table.ts'
import { MISSING } from '../kit/value.ts'
import type { Results, Run, Stored } from './results.ts'
import { SUBJECTS } from './subjects.ts'

const INTRO = `# How the figures are measured

This page is about the numbers in [figures.md](figures.md). Both pages are made from the results in
[bench/results.json](../bench/results.json), and not edited by hand.

## Commands

\`\`\`sh
npm run bench                          # every scenario, in about two hours
npm run bench -- join --runs 5         # one scenario, five times
npm run bench -- --quick               # a few runs of each, to see that it works
npm run bench -- join --write          # keeps the results of this scenario, and rewrites both pages
npm run bench -- --render              # makes both pages from the results, and measures nothing
npm run bench -- --help
\`\`\`

Nothing else should run on the machine meanwhile. The scenarios with several hosts need root. All samples
of a run are in \`dist/bench.json\` afterwards; the results keep the statistics alone.

## Rules

- Serfnode and what it is compared with are measured in the same run, in turns or side by side, so that a drift
  of the machine meets both. Only the rotation of the key is measured first with nodes, then with bare Serf.
- The bench watches from outside: it reads the hosts files where the engine keeps them, with its own clock.
- The p95 is the smallest sample that 95 % of the samples do not exceed. With fewer than 20 samples it is the
  highest one.
- A sample that does not end within its time counts as that time, and the figure says so.
- A megabyte is 10^6 bytes.
- Several hosts are a lab on one machine: each has its own network, processes and engine, and all share the
  processors.

## What was left out

- **Other tools**: Serfnode is compared with plain Docker, bare Serf agents, Docker Compose and Docker
  Swarm. Where a table names none of them, there is no comparison.
- **Swarm's encrypted overlay and virtual addresses**: the kernel of the machine has neither ESP nor IPVS.
- **arm64**: the image was never built there, for want of such a machine.
- **Two machines with a real network between them**: the speed of the relay is limited by the processors that
  the hosts of the lab share.
- **Repeated waits for bare Serf**: where it never finds the others again, the bench waits for it once in each
  lab. A bare Serf agent that is killed takes about half a minute to come back, so it is measured in every
  eighth run.`

const NOT_FACTS = ['id', 'note']

const runTable = (runs: readonly Run[]): string => {
  const facts = new Set(runs.flatMap((run) => Object.keys(run)))
  const rows = [...facts]
    .filter((fact) => !NOT_FACTS.includes(fact))
    .map((fact) => [fact, ...runs.map((run) => run[fact] ?? MISSING)])
  return renderTable(['run', ...runs.map(({ id }) => id)], rows)
}

const runNotes = (runs: readonly Run[]): string =>
  runs.flatMap(({ id, note }) => (note === undefined ? [] : [`- **${id}**: ${note}`])).join('\n')

const section = ({ scenario, title, run, tookS, figures }: Stored): string => {
  const took = tookS === undefined ? '' : `, ${tookS} s`
  return [
    `### ${title[0]?.toUpperCase()}${title.slice(1)}`,
    `\`npm run bench -- ${scenario}\`, in the run ${run}${took}`,
    renderMeasured(figures),
  ].join('\n\n')
}

/** bench/method.md */
export const renderMethodPage = ({ runs, results }: Results): string => {
  const scenarios = SUBJECTS.flatMap((subject) => subject.scenarios)
  const sorted = scenarios.flatMap((name) => results.filter(({ scenario }) => scenario === name))
  const notes = runNotes(runs)
  return `${[
    INTRO,
    '## The runs',
    runTable(runs),
    ...(notes === '' ? [] : [notes]),
    '## Each scenario',
    'What follows "compared" describes the other tool in the same row of the table.',
    ...sorted.map(section),
  ].join('\n\n')}\n`
}
