// A shell script stands in for restic, and no file is written outside a temporary folder.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import files from 'node:fs/promises'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { createScreen } from '../../../../src/lib/terminal/screen.ts'
import { runWorker } from '../../../../src/operations/backup/worker/run-worker.ts'
import type { WorkerLine } from '../../../../src/operations/backup/worker-protocol.ts'
import { SETTINGS, service } from '../fixtures.ts'
import { openStockedWorker, replaceBuiltin } from './stocked-worker.ts'

const EMPTY_REPOSITORY = `case $1 in
  snapshots) echo '[]' ;;
  dump) printf rows ;;
  backup)
    while [ "$1" != -- ]; do shift; done; shift; "$@" >/dev/null || exit
    echo '{"snapshot_id":"0a1b2c3d","total_bytes_processed":4,"data_added_packed":2}' ;;
esac`

const SAVE = { dumps: ['db'], paths: [], sets: [] }

const open = async (t: TestContext, restic = EMPTY_REPOSITORY) => {
  const shop = await openStockedWorker(t)
  const { cwd } = shop.context
  const script = `#!/bin/sh\necho "$*" >>'${cwd}/calls'\n${restic}\n`
  writeFileSync(join(cwd, 'restic'), script, { mode: 0o755 })
  const written: unknown[] = []
  replaceBuiltin(t, files, 'mkdir', async (_: string, { recursive = false } = {}) =>
    assert.ok(recursive, 'the folder is a mount, so it exists'),
  )
  replaceBuiltin(t, files, 'writeFile', async (...args: unknown[]) => written.push(args))
  const context = { ...shop.context, env: { PATH: `${cwd}:${process.env['PATH']}` } }
  const stdin = new PassThrough()
  const ask = async (action: string, request: object, settings: object = SETTINGS, times = 1) => {
    const lines: WorkerLine[] = []
    const write = (line: string): void => {
      lines.push(JSON.parse(line))
      if (lines.filter(({ type }) => type === 'result').length === times) stdin.end()
    }
    const message = `${JSON.stringify({ action, request, settings, prefix: 'serfnode' })}\n`
    stdin.write(message.repeat(times))
    await runWorker(undefined, { ...context, stdin, out: createScreen({ write } as never, {}) })
    assert.ok(lines.slice(0, -times).every(({ type }) => type === 'progress'))
    return { lines, answer: lines.at(-1) as { type: string; text: string; result?: never } }
  }
  const runJob = (settings: object) => {
    writeFileSync(join(cwd, 'settings.json'), JSON.stringify(settings))
    return runWorker(join(cwd, 'settings.json'), context)
  }
  const calls = () => readFileSync(join(cwd, 'calls'), 'utf8')
  return { ...shop, written, stdin, ask, runJob, calls }
}

describe('the worker of a command', () => {
  test('has the secrets in their own folder, and answers with the result', async (t) => {
    const { ask, written } = await open(t)
    const { answer } = await ask('list', {}, { ...SETTINGS, secrets: { '../key': 'text' } })
    assert.deepEqual(answer, { type: 'result', result: [], stays: true })
    assert.deepEqual(written, [['/run/secrets/key', 'text', { mode: 0o600 }]])
  })

  test('answers one request after the other', async (t) => {
    const { ask, calls } = await open(t)
    assert.equal((await ask('list', {}, SETTINGS, 2)).lines.length, 2)
    assert.equal(calls().match(/^snapshots/gm)?.length, 2)
  })

  test('sends its progress, and what it has saved', async (t) => {
    const { ask, place, log } = await open(t)
    await place('shop/db/1')
    const { lines, answer } = await ask('store', SAVE)
    assert.match(JSON.stringify(answer.result), /"file":"db.dump"/)
    assert.deepEqual([lines.length > 1, log], [true, []])
  })

  test('creates no repository to save into', async (t) => {
    const { ask, calls, place } = await open(t, 'exit 10')
    await place('shop/db/1')
    assert.equal((await ask('store', SAVE)).answer.type, 'error')
    assert.doesNotMatch(calls(), /^init/m)
  })

  test('answers with an error for a damaged part', async (t) => {
    const { ask, part } = await open(t)
    const { answer } = await ask('verify', { parts: [await part('more rows')] })
    assert.match(`${answer.type}: ${answer.text}`, /^error: part .*4 bytes/)
  })

  test('refuses an action that it does not have', async (t) => {
    const { ask } = await open(t)
    assert.match((await ask('toString', {})).answer.text, /update/)
  })

  test('stops when the command has gone', async (t) => {
    const { ask, place, programs, stdin, calls } = await open(t)
    await place('shop/db/1')
    programs['dump'] = async (_, { signal }) => {
      stdin.end()
      await new Promise((resolve) => signal?.addEventListener('abort', resolve))
      return { stdout: 'half of the rows' }
    }
    assert.equal((await ask('store', SAVE)).answer.type, 'error')
    assert.doesNotMatch(calls(), /index\.json/)
  })
})

describe('the worker as a job', () => {
  test('fails with the reason in its last line', async (t) => {
    const { runJob, log } = await open(t)
    assert.equal(await runJob({ ...SETTINGS, keep: 'none' }), 1)
    assert.match(log.at(-1) ?? '', /invalid/)
  })

  test('gives a cause of several lines in that one line', async (t) => {
    const { runJob, log, routes } = await open(t)
    routes['/v1/hosts'] = () => Promise.reject(new Error('no socket\n\tIs it running?'))
    assert.equal(await runJob(SETTINGS), 1)
    assert.match(log.at(-1) ?? '', /no socket Is it running\?/)
  })

  test('fails if what it has stored is not in the repository', async (t) => {
    const { runJob, log, view, place, services, calls } = await open(t)
    view['jobs'] = [{ project: 'shop', service: 'serfnode-backup', backup: { series: 'a' } }]
    await place('shop/db/1')
    services.push(service('db'))
    assert.equal(await runJob(SETTINGS), 1)
    assert.match(calls(), /series=a .*index\.json/)
    assert.match(log.at(-1) ?? '', /lost the new backup/)
  })
})
