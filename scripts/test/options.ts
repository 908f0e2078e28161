import { parseArgs } from 'node:util'
import { SetupError } from '../setup/errors.ts'
import { isTier, TIERS, type Tier } from './declaration.ts'

const USAGE = `usage: npm test [-- [--tier ${TIERS.join('|')}] [--repeat N] [PART-OF-A-PATH...]]`

export type TestRunOptions = {
  /** Only files whose path contains one of these; empty for all. */
  parts: string[]
  tiers: readonly Tier[]
  /** Whether to check format, lint and types too. */
  checks: boolean
  repeat: number
}

/** Without arguments: the checks and the fast tier. With parts of paths: the matching files of any tier. */
export const parseTestOptions = (args: string[]): TestRunOptions => {
  const options = { tier: { type: 'string' }, repeat: { type: 'string', default: '1' } } as const
  const { values, positionals: parts } = parseArgs({ args, allowPositionals: true, options })
  const repeat = Number(values.repeat)
  if (!Number.isInteger(repeat) || repeat < 1) {
    throw new SetupError('bad_usage', `--repeat ${values.repeat}: must be 1 or more\n${USAGE}`)
  }
  const tier = values.tier ?? (parts.length === 0 ? 'fast' : undefined)
  if (tier !== undefined && !isTier(tier)) {
    throw new SetupError('bad_usage', `--tier ${tier}: no such tier\n${USAGE}`)
  }
  const checks = tier === 'fast' && parts.length === 0
  return { parts, tiers: tier === undefined ? TIERS : [tier], checks, repeat }
}
