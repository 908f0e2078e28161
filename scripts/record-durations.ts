// npm run test:record: stores the durations of the files that have passed in this checkout, and gives
// each new story a shard. `-- --shards N` redistributes the stories outside `fixed` over N shards.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { ROOT } from './setup/paths.ts'
import { CI_BUDGET_MINUTES, estimateCiMinutes } from './test/budget.ts'
import { isUnitTest, parseDeclaration } from './test/declaration.ts'
import { DURATIONS_FILE, readDurations } from './test/durations.ts'
import { findTests, readSource } from './test/find-tests.ts'
import { openJournal } from './test/journal.ts'
import { readShards, SHARDS_FILE, updateShards } from './test/shards.ts'

const save = (path: string, value: unknown): Promise<void> =>
  writeFile(join(ROOT, path), `${JSON.stringify(value, null, 2)}\n`)

const { shards: count } = parseArgs({ options: { shards: { type: 'string' } } }).values
if (count !== undefined && !/^[1-9]\d?$/.test(count)) {
  console.error(`--shards ${count}: must be a number from 1 to 99`)
  process.exit(2)
}

const files = (await findTests()).map((path) => parseDeclaration(path, readSource(path)))
const known = { ...readDurations(), ...openJournal().readDurations() }
const durations = Object.fromEntries(
  files.flatMap(({ path }) => (known[path] === undefined ? [] : [[path, known[path]]])),
)
const stored = readShards()
const rotating = count ? Array.from({ length: Number(count) }, () => []) : stored.rotating
const shards = updateShards({ ...stored, rotating }, files, durations)
await save(DURATIONS_FILE, durations)
await save(SHARDS_FILE, shards)

for (const file of files) {
  if (!isUnitTest(file) && !(file.path in durations)) console.log(`no duration yet: ${file.path}`)
}
for (const [index, minutes] of estimateCiMinutes(files, shards, durations).entries())
  console.log(`CI with shard ${index + 1}: ${minutes.toFixed(1)} of ${CI_BUDGET_MINUTES} minutes`)
