// The guard against a stand-in for an engine and a folder of cgroup v2, which the machines of the tests may lack.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

const [ID, OTHER] = ['a'.repeat(64), 'b'.repeat(64)]
const SCRIPT = join(ROOT, 'image/rootfs/usr/lib/serfnode/volume/unpause-guard')

test('the guard of a pause outlasts an engine that hangs, and thaws no other container', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'guard-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const freezer = (id: string) => join(folder, `cgroup/docker-${id}.scope/cgroup.freeze`)
  const isFrozen = (id: string) => readFileSync(freezer(id), 'utf8').startsWith('1')
  for (const id of [ID, OTHER]) {
    mkdirSync(join(freezer(id), '..'), { recursive: true })
    writeFileSync(freezer(id), '1\n')
  }
  let [unansweredAfterThaw, isPaused] = [12, true]
  const engine = createServer(({ method }, response) => {
    if (unansweredAfterThaw > 0) {
      if (!isFrozen(ID)) unansweredAfterThaw--
    } else if (method === 'GET') response.end(JSON.stringify({ State: { Paused: isPaused } }))
    else if (isPaused && isFrozen(ID)) {
      isPaused = false
      writeFileSync(freezer(ID), '0\n')
      response.writeHead(204).end()
    } else response.writeHead(500).end()
  }).listen(join(folder, 'docker.sock'))
  t.after(() => engine.close().closeAllConnections())
  await once(engine, 'listening')

  const script = readFileSync(SCRIPT, 'utf8')
    .replace(/(?<=[' ])\/(docker\.sock|cgroup)/g, `${folder}/$1`)
    .replace('$RECOVERY_SECONDS = 10', '$RECOVERY_SECONDS = 0.3')
  const guard = spawn('perl', ['-e', script, '30', '0.3', ID], {
    stdio: 'ignore',
    signal: t.signal,
  })
  assert.deepEqual(await once(guard, 'exit'), [0, null])
  assert.deepEqual([isPaused, isFrozen(ID), isFrozen(OTHER)], [false, false, true])
})
