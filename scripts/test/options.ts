import { parseArgs } from 'node:util'
import { SetupError } from '../setup/errors.ts'
import { isTier, TIERS, type Tier } from './declaration.ts'
import { ENGINE_CONCURRENCY } from './durations.ts'

const USAGE = `usage: npm test [-- [--tier ${TIERS.join('|')}] [--repeat N] [--jobs N] [PART-OF-A-PATH...]]
       npm run test:all [-- [--shard NAME]... [--resume] [--jobs N]]`

export type TestRunOptions = {
  /** Only files whose path contains one of these; empty for all. */
  parts: string[]
  tiers: readonly Tier[]
  /** Whether to check format, lint and types too. */
  checks: boolean
  repeat: number
  /** How many files use the engine at once. */
  jobs: number
  /** Whether to run by shards: all of them, unless `shards` names some. */
  all: boolean
  shards: string[]
  /** Whether to leave out the files that have passed since the last run by shards began. */
  resume: boolean
}

const OPTIONS = {
  tier: { type: 'string' },
  repeat: { type: 'string', default: '1' },
  jobs: { type: 'string', default: `${ENGINE_CONCURRENCY}` },
  all: { type: 'boolean', default: false },
  shard: { type: 'string', multiple: true },
  resume: { type: 'boolean', default: false },
} as const

const badUsage = (problem: string): SetupError =>
  new SetupError('bad_usage', `${problem}\n${USAGE}`)

const parseCount = (flag: string, text: string): number => {
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  throw badUsage(`${flag} ${text}: must be 1 or more`)
}

/** Without arguments: the checks and the fast tier. With parts of paths: the matching files of any tier. */
export const parseTestOptions = (args: string[]): TestRunOptions => {
  const { values, positionals: parts } = parseArgs({
    args,
    allowPositionals: true,
    options: OPTIONS,
  })
  const { resume, shard: shards = [] } = values
  const all = values.all || shards.length > 0
  if (resume && !all) throw badUsage('--resume applies only to npm run test:all')
  const tier = values.tier ?? (parts.length === 0 && !all ? 'fast' : undefined)
  if (tier !== undefined && !isTier(tier)) throw badUsage(`--tier ${tier}: no such tier`)
  return {
    parts,
    tiers: tier === undefined ? TIERS : [tier],
    checks: tier === 'fast' && parts.length === 0,
    repeat: parseCount('--repeat', values.repeat),
    jobs: parseCount('--jobs', values.jobs),
    all,
    shards,
    resume,
  }
}
