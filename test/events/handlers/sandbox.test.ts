import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'

const SANDBOX_MODULE = join(import.meta.dirname, '../../../src/events/handlers/sandbox.ts')

/** Uses up almost all file descriptors, then starts a command in a sandbox. */
const PROGRAM = `
import { closeSync, openSync } from 'node:fs'
import { createSandbox } from ${JSON.stringify(SANDBOX_MODULE)}
const sandbox = createSandbox({ uid: 1, gid: 1, groups: [], dir: '/', env: {} })
const open = []
try { for (;;) open.push(openSync('/dev/null')) } catch {}
for (const fd of open.splice(0, 3)) closeSync(fd)
const { pid } = sandbox.start(['true'], { env: {} })
await sandbox.kill()
process.on('exit', () => console.log(pid === undefined ? 'no process' : 'a process'))`

test('the agent survives when a sandbox cannot start for lack of file descriptors', async () => {
  const node = [process.execPath, '--import', import.meta.resolve('tsx')]
  const { stdout } = await promisify(execFile)('/bin/sh', [
    '-c',
    'ulimit -n 64; exec "$@"',
    'sh',
    ...node,
    '--input-type=module',
    '-e',
    PROGRAM,
  ])
  assert.equal(stdout, 'no process\n')
})
