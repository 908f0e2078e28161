// A node:test reporter that writes one line of JSON to file descriptor 3 whenever a test starts or ends.
// Plain JavaScript, because the test process has no compiler.
import { writeSync } from 'node:fs'

const describeFailure = ({ cause, message, stack }) =>
  cause instanceof Error ? (cause.stack ?? cause.message) : String(cause ?? stack ?? message)

export default async function* report(events) {
  for await (const { type, data } of events) {
    // For example an error that is thrown after its test has finished.
    if (type === 'test:diagnostic' && /^(Warning|Error)/.test(data.message)) yield data.message
    if (!['test:dequeue', 'test:start', 'test:pass', 'test:fail'].includes(type)) continue
    const { name, nesting, skip, todo, details = {} } = data
    const { type: kind, error, duration_ms: ms } = details
    const failure = error && { kind: error.failureType, detail: describeFailure(error) }
    const isSkipped = skip !== undefined || todo !== undefined
    // Counted by test/support/eventually.ts.
    const waitedMs = globalThis.waitedForConditionsMs ?? 0
    const skipReason = typeof skip === 'string' ? skip : undefined
    const event = { type, name, nesting, kind, ms, isSkipped, skipReason, failure, waitedMs }
    writeSync(3, `${JSON.stringify(event)}\n`)
  }
}
