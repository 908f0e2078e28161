// Counts the services that can leave their host, in a folder that has one folder for each Compose
// project. Run it as `node scripts/with-deps.mjs bench/mobility/main.ts FOLDER`.
//
// It deploys each project's default profiles on two simulated hosts, applies the rules of `move`, and edits
// the project as `what-if` advises until nothing changes. No container runs, so the count does not show
// that an app works after the change. A path that the project lacks counts as small.
import { readdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { assessProject } from './assess-project.ts'

const STAGES = [
  ['before', 'as written, before 1.6'],
  ['written', 'as written'],
  ['advised', 'after the advice'],
  ['labelled', 'with labels too'],
] as const

const [root] = process.argv.slice(2)
if (root === undefined) {
  console.error('usage: node scripts/with-deps.mjs bench/mobility/main.ts FOLDER')
  process.exit(2)
}

const results: Awaited<ReturnType<typeof assessProject>>[] = []
for (const { name } of readdirSync(root, { withFileTypes: true }).filter((e) => e.isDirectory())) {
  const result = await assessProject(resolve(root, name))
  results.push(result)
  const counts = STAGES.map(([stage]) => result.services - result[stage].bound.length)
  console.log(`${name}: ${counts.join(', ')} of ${result.services}`)
  for (const [stage, title] of STAGES.slice(2))
    for (const line of result[stage].bound) console.log(`  stays ${title}: ${line}`)
}

const total = results.reduce((sum, { services }) => sum + services, 0)
for (const [stage, title] of STAGES) {
  const free = total - results.flatMap((result) => result[stage].bound).length
  const whole = results.filter((result) => result[stage].bound.length === 0).length
  console.log(
    `${title}: ${free} of ${total} services, and all in ${whole} of ${results.length} projects`,
  )
}
