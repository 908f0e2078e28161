import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SetupError } from '../../scripts/setup/errors.ts'
import { run, tryRun } from '../../scripts/setup/run.ts'

const node = (code: string) => ['-e', code]

describe('running a program', () => {
  test('returns its output, and reports each line as it arrives', async () => {
    const lines: string[] = []
    const code = 'console.log("one"); console.error("two"); process.stdout.write("three\\n")'
    const out = await run(process.execPath, node(code), { onLine: (line) => lines.push(line) })
    assert.equal(out, 'one\nthree\n')
    assert.deepEqual(lines.sort(), ['one', 'three', 'two'])
  })

  test('throws with its last lines when it fails', async () => {
    const code = 'console.error("no such thing"); process.exit(3)'
    await assert.rejects(run(process.execPath, node(code)), (error) => {
      assert.ok(error instanceof SetupError)
      assert.equal(error.code, 'command_failed')
      assert.match(error.message, /exit 3\nno such thing/)
      return true
    })
  })

  test('kills it at the timeout', async () => {
    const endless = node('setInterval(() => {}, 1e6)')
    await assert.rejects(run(process.execPath, endless, { timeoutMs: 300 }), /not done after 0.3 s/)
  })

  test('kills it on abort, before or after it has started', async () => {
    const endless = node('setInterval(() => {}, 1e6)')
    for (const signal of [AbortSignal.abort(), AbortSignal.timeout(200)]) {
      await assert.rejects(run(process.execPath, endless, { signal }), /abort/i)
    }
  })

  test('reports a missing program', async () => {
    await assert.rejects(tryRun('no-such-program-at-all', []), /is it installed/)
  })

  test('tolerates input that it does not read', async () => {
    const input = 'x'.repeat(1_000_000)
    assert.equal((await tryRun(process.execPath, node(''), { input })).code, 0)
  })
})
