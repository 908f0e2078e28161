import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Checkout } from './checkout.ts'
import type { Verdict } from './judge-mutants.ts'

export type Verdicts = {
  get(id: string): Verdict | undefined
  set(id: string, verdict: Verdict): void
}

/** Each commit and each working tree has a file. Runs only append to it, so several may share it. */
export const openVerdicts = (cache: string, { folder, commit }: Checkout): Verdicts => {
  const name = commit ?? `tree-${createHash('sha256').update(folder).digest('hex').slice(0, 16)}`
  const file = join(cache, `${name}.jsonl`)
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
  const verdicts = new Map<string, Verdict>(lines.map((line) => JSON.parse(line)))
  return {
    get: (id) => verdicts.get(id),
    set: (id, verdict) => {
      verdicts.set(id, verdict)
      appendFileSync(file, `${JSON.stringify([id, verdict])}\n`)
    },
  }
}
