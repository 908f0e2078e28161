// What node:test reports of a file, as a line of JSON on file descriptor 3 for each test that began
// or ended. Plain JavaScript, since the test's process has no compiler.
import { writeSync } from 'node:fs'

const detailOf = ({ cause, message, stack }) =>
  cause instanceof Error ? (cause.stack ?? cause.message) : String(cause ?? stack ?? message)

export default async function* report(events) {
  for await (const { type, data } of events) {
    // Such as an error that came after the test that caused it.
    if (type === 'test:diagnostic' && /^(Warning|Error)/.test(data.message)) yield data.message
    if (!['test:dequeue', 'test:start', 'test:pass', 'test:fail'].includes(type)) continue
    const { name, nesting, skip, todo, details = {} } = data
    const { type: kind, error, duration_ms: ms } = details
    const failure = error && { kind: error.failureType, detail: detailOf(error) }
    const isSkipped = skip !== undefined || todo !== undefined
    // Counted by test/support/eventually.ts.
    const waitedMs = globalThis.waitedForConditionsMs ?? 0
    const line = JSON.stringify({ type, name, nesting, kind, ms, isSkipped, failure, waitedMs })
    writeSync(3, `${line}\n`)
  }
}
