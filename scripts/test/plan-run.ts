import type { TestFile } from './declaration.ts'
import type { TestRunOptions } from './options.ts'
import { findDueShard, listShardNames, type Shards, selectShard } from './shards.ts'

/** Files that run together, between one set-up of the engine and its cleanup. */
export type TestBatch = { title?: string; files: TestFile[]; checks: boolean }

type RunInputs = {
  files: readonly TestFile[]
  shards: Shards
  version: string
  /** In the run that `--resume` continues. */
  passed: ReadonlySet<string>
}

/** Decides which files run. The shards of `--all` run one after another, named ones together. */
export const planRun = (options: TestRunOptions, inputs: RunInputs): TestBatch[] => {
  const { shards, version, passed } = inputs
  const files = inputs.files.filter(
    ({ path, tier }) => options.tiers.includes(tier) && !(options.resume && passed.has(path)),
  )
  const toBatch = (names: string[]): TestBatch => ({
    title: `shard ${names.join(' and ')}`,
    files: [...new Set(names)].flatMap((name) => selectShard(files, shards, name)),
    checks: names.includes('fast'),
  })
  const named = options.shards.map((name) =>
    name === 'due' ? findDueShard(shards, version) : name,
  )
  if (named.length > 0) return [toBatch(named)]
  if (options.all) return listShardNames(shards).map((name) => toBatch([name]))
  return [{ files, checks: options.checks }]
}
