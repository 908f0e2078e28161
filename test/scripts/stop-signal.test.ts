// @test tier=fast long

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { after, describe, test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'
import { eventually } from '../support/eventually.ts'

/** Takes a moment to clean up, or with the argument `hang` never finishes. */
const SCRIPT = `
import { stopSignal } from '${join(ROOT, 'scripts/setup/stop-signal.ts')}'
const hold = setInterval(() => {}, 1e6)
// One request arrives several times, on a busy machine far apart. Freeze the clock.
if (process.argv[2] !== 'hang') performance.now = () => 0
stopSignal().addEventListener('abort', () => {
  console.log('stopping')
  if (process.argv[2] === 'hang') return
  setTimeout(() => { console.log('clean'); clearInterval(hold) }, 300)
})
console.log('began')
`

describe('a script that is asked to stop', () => {
  const folder = mkdtempSync(join(tmpdir(), 'stop-signal-'))
  const path = join(folder, 'script.ts')
  writeFileSync(path, SCRIPT)
  const groups: number[] = []
  const kill = (group: number, signal: NodeJS.Signals): void => {
    try {
      process.kill(group, signal)
    } catch {
      // Already exited.
    }
  }
  after(() => {
    for (const group of groups) kill(group, 'SIGKILL')
    rmSync(folder, { recursive: true })
  })

  /** Starts the script in its own process group, as `timeout` and shells do. */
  const start = async (...args: string[]) => {
    const command = [join(ROOT, 'scripts/with-deps.mjs'), relative(ROOT, path), ...args]
    const child = spawn(process.execPath, command, {
      detached: true,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const group = -(child.pid ?? 0)
    groups.push(group)
    let output = ''
    child.stdout.on('data', (data) => {
      output += data
    })
    const untilPrinted = (pattern: RegExp) => eventually(() => assert.match(output, pattern))
    await untilPrinted(/began/)
    return { group, untilPrinted, ended: once(child, 'close'), output: () => output }
  }

  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    test(`by ${signal} to its process group cleans up first`, async () => {
      const script = await start()
      kill(script.group, signal)
      assert.deepEqual(await script.ended, [0, null])
      assert.equal(script.output(), 'began\nstopping\nclean\n')
    })
  }

  test('a second time, later, exits at once', async () => {
    const script = await start('hang')
    kill(script.group, 'SIGTERM')
    await script.untilPrinted(/stopping/)
    // For a while, further signals count as duplicates of the first.
    const again = setInterval(() => kill(script.group, 'SIGTERM'), 500)
    const ended = await script.ended
    clearInterval(again)
    assert.deepEqual(ended, [130, null])
  })
})
