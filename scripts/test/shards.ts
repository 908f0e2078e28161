// The tests of the slow and proof tiers are divided into shards, in test/shards.json. CI runs the shard
// `fixed` and one of the numbered ones. The lists are stored instead of derived, so that neither a new
// file nor a new duration moves a failing story out of the shard that is due.
import { SetupError } from '../setup/errors.ts'
import type { TestFile } from './declaration.ts'
import { type Durations, estimateSeconds, longestFirst } from './durations.ts'
import { readSource } from './find-tests.ts'

export const SHARDS_FILE = 'test/shards.json'

/** Paths of test files. */
export type Shards = { fixed: string[]; rotating: string[][] }

export const readShards = (): Shards => JSON.parse(readSource(SHARDS_FILE))

/** The tier `vm` is in no shard, and so outside CI and its budget. */
export const isSharded = ({ tier }: TestFile): boolean => tier === 'slow' || tier === 'proof'

/** Together they hold every test file once, except those of the tier `vm`. */
export const listShardNames = ({ rotating }: Shards): string[] => [
  'fast',
  'fixed',
  ...rotating.map((_, index) => `${index + 1}`),
]

/** The rotating shard that CI runs for a version. The next minor or patch version gets the next one. */
export const findDueShard = ({ rotating }: Shards, version: string): string => {
  const sum = version.split('.', 3).reduce((total, part) => total + Number.parseInt(part, 10), 0)
  return `${(sum % rotating.length) + 1}`
}

export const selectShard = (
  files: readonly TestFile[],
  shards: Shards,
  name: string,
): TestFile[] => {
  if (name === 'fast') return files.filter(({ tier }) => tier === 'fast')
  const paths = name === 'fixed' ? shards.fixed : shards.rotating[Number(name) - 1]
  if (paths) return files.filter(({ path }) => paths.includes(path))
  const names = listShardNames(shards).join(', ')
  throw new SetupError('bad_usage', `--shard ${name}: no such shard; choose from ${names}, due`)
}

/** Drops the files that are gone, and adds each new one to the shortest rotating shard. No other file moves. */
export const updateShards = (
  shards: Shards,
  files: readonly TestFile[],
  durations: Durations,
): Shards => {
  const sharded = files.filter(isSharded)
  const fixed = sharded.filter(({ path }) => shards.fixed.includes(path))
  const others = sharded.filter((file) => !fixed.includes(file))
  const rotating = shards.rotating.map((paths) => others.filter(({ path }) => paths.includes(path)))
  const added = others.filter((file) => !rotating.flat().includes(file))
  const secondsInCi = (shard: TestFile[]): number =>
    estimateSeconds([...fixed, ...shard], durations)
  // A file that runs alone adds all of its time, so those are spread first.
  for (const file of longestFirst(added, durations).sort((a, b) => +b.alone - +a.alone))
    rotating.toSorted((a, b) => secondsInCi(a) - secondsInCi(b))[0]?.push(file)
  const toPaths = (shard: TestFile[]): string[] => shard.map(({ path }) => path).sort()
  return { fixed: toPaths(fixed), rotating: rotating.map(toPaths) }
}
