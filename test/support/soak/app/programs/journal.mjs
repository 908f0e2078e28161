import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'

const instance = randomUUID().slice(0, 8)
const release = Number(process.env.RELEASE)
const build = Number(readFileSync('/app/build', 'utf8'))

/** Logs that this process of `program` is alive now. evidence/journal.ts reads these lines. */
export const record = (program, details = {}) =>
  console.log(
    `journal ${JSON.stringify({ program, instance, release, build, ...details, at: Date.now() })}`,
  )
