import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { describe, type TestContext, test } from 'node:test'

const SCRIPT = readFileSync(
  new URL('../../../src/operations/backup/databases/run-dump.sh', import.meta.url),
  'utf8',
)

/** `dump` stands for the database's program. The input is a pipe, as Docker's is, and Node's would be a socket. */
const runDump = (t: TestContext, dump: string, prelude = '') => {
  const script = `print_dump() { ${dump}; }\nfind_lock_waiter() { :; }\n${prelude}\n${SCRIPT}`
  const shell = spawn('bash', ['-c', 'exec sh -ec "$0" < <(cat)', script])
  t.after(() => [shell.stdin, shell.stdout].map((stream) => stream.destroy()))
  return Object.assign(shell, { code: once(shell, 'exit').then(([code]) => code) })
}

describe('a dump', () => {
  test('arrives whole, and fails if its program does', async (t) => {
    for (const [end, code] of [
      ['true', 0],
      ['false', 1],
    ]) {
      const dump = runDump(t, `head -c 1000001 /dev/zero; ${end}`)
      assert.deepEqual([(await text(dump.stdout)).length, await dump.code], [1_000_001, code])
    }
  })

  test('fails when its reader closes the input', async (t) => {
    const dump = runDump(t, 'yes')
    dump.stdin.end()
    assert.doesNotMatch(await text(dump.stderr), /has not moved/)
    assert.notEqual(await dump.code, 0)
  })

  test('fails when nobody has read it for 15 minutes', async (t) => {
    const dump = runDump(t, 'yes', 'sleep() { :; }')
    assert.match(await text(dump.stderr), /^the dump has not moved for 15 minutes$/m)
    assert.notEqual(await dump.code, 0)
  })
})
