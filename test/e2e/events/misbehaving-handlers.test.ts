// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { HandlerReport } from '../../../src/events/handlers/types.ts'
import { testCluster, untilMembers, untilResolved } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { handlerFiles, handlerProcesses } from '../../support/handler-files.ts'
import { inside } from '../../support/inside.ts'
import { readLog, servicePid } from '../../support/node.ts'

const GIGABYTE = 1_000_000_000
/** Longer than the timeout of the forking handler. */
const FORK_MS = 360_000

const FILES = {
  'good.mjs': `let count = 0
export default { 'user:go'() { count++ }, 'query:count': () => String(count) }`,
  'query.good.sh': `#!/bin/sh
echo good`,
  'loops.mjs': `export default { 'user:go'() { while (true) {} } }`,
  'throws.mjs': `throw new Error('at import')`,
  'exits.mjs': 'process.exit(0)',
  'prints.mjs': `const text = 'x'.repeat(999) + '\\n'
export default { 'user:go'() { for (let i = 0; i < ${GIGABYTE / 1000}; i++) console.log(text) } }`,
  'user.go.sh': `#!/bin/sh
head -c ${GIGABYTE} /dev/zero`,
  'fork.sh': `#!/bin/sh
i=0; while [ $i -lt 5000 ]; do sleep 1000 & i=$((i+1)); done; echo forked 5000 >&2`,
  'all.sh': `#!/bin/sh
trap '' TERM HUP INT
for i in 1 2 3; do setsid sh -c 'trap "" TERM; while :; do sleep 1000; done' & done
[ "$SERF_USER_EVENT" = go ] || exit 0
while :; do sleep 1000; done`,
}

describe('handlers that loop, fork, flood, exit and throw', () => {
  const cluster = testCluster('misbehave')
  let a: string

  before(async () => {
    a = await cluster.start('a', {
      role: 'db',
      env: { NODE_NAME: 'a' },
      args: handlerFiles(cluster.folder, FILES),
      // Forking can take long on a busy machine.
      yml: `handlers:
  "*": { file: /handlers/all.sh, timeout: 4s, concurrency: 2 }
  "user:fork": { file: /handlers/fork.sh, timeout: 5m }`,
    })
    await inside(a, '/me')
    for (let i = 0; i < 3; i++) await inside(a, 'serfnode', 'event', 'go', String(i))
  })
  after(() => cluster[Symbol.dispose]())

  const query = async (name: string): Promise<string> => {
    const [answer = ''] = (
      await inside(a, 'serfnode', 'query', name, '--timeout', '60', '--json')
    ).split('\n')
    return JSON.parse(answer).payload ?? ''
  }
  const report = async (name: string): Promise<HandlerReport> => {
    const reports = JSON.parse(await inside(a, 'serfnode', 'handlers', '--json')) as HandlerReport[]
    const match = reports.find(
      (handler) => handler.name === name || handler.file === `/handlers/${name}`,
    )
    if (!match) throw new Error(`no handler ${name}`)
    return match
  }

  const countProcesses = async (pattern: RegExp): Promise<number> =>
    (await handlerProcesses(a)).filter(({ command }) => pattern.test(command)).length

  test('delay neither other handlers nor the hosts file', async () => {
    await eventually(async () => assert.equal(await query('count'), '3'))
    assert.equal(await query('good'), 'good\n')
    const b = await cluster.start('b', { role: 'web', peer: a })
    await untilMembers(a, 2)
    const address = await docker(
      'inspect',
      '-f',
      '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}',
      b,
    )
    await untilResolved(a, 'web', address)
    assert.equal((await report('good.mjs')).failures, 0)
  })

  test('are killed at their timeout, with all their subprocesses', async () => {
    await eventually(async () => {
      const { last_error, timeouts } = await report('all.sh')
      assert.ok(timeouts >= 2, JSON.stringify(last_error))
      assert.match(last_error?.message ?? '', /not done after 4000 ms/)
    })
    // Another event may come at any time.
    await untilEqual(async () => {
      const { queue, running } = await report('all.sh')
      return [queue, running, await countProcesses(/sleep|all\.sh/)]
    }, [0, 0, 0])
  })

  test('a script that keeps forking hits the process limit', async () => {
    await inside(a, 'serfnode', 'event', 'fork')
    const error = async () => (await report('fork.sh')).last_error?.message ?? ''
    await eventually(async () => assert.match(await error(), /Cannot fork/), { within: FORK_MS })
    await eventually(async () => assert.equal((await countProcesses(/sleep|fork/)) < 10, true))
  })

  test('a module that blocks its event loop is killed', async () => {
    await eventually(async () =>
      assert.match(
        (await report('loops.mjs')).last_error?.message ?? '',
        /does not answer after \d+ s: killed/,
      ),
    )
  })

  test('a module that throws or exits at once is restarted with a backoff', async () => {
    await eventually(async () => {
      const [throws, exits] = [await report('throws.mjs'), await report('exits.mjs')]
      assert.match(throws.last_error?.message ?? '', /^Error: at import \(throws\.mjs:1:7\)/)
      assert.match(exits.last_error?.message ?? '', /^exit 0/)
      for (const { restarts = 0 } of [throws, exits])
        assert.equal(Boolean(restarts > 1 && restarts < 12), true)
    })
  })

  test('a gigabyte of output is not retained, and ends the handler', async () => {
    await eventually(async () => {
      const script = await report('user.go.sh')
      assert.match(script.last_error?.message ?? '', /printed more than 16777216 bytes/)
      assert.equal(script.failures, 3)
    })
    const error = async () => (await report('prints.mjs')).last_error?.message ?? ''
    await untilMatch(error, /heap out of memory|does not answer/)
    assert.ok((await readLog(a)).length < 2_000_000)
    const rss = await inside(a, 'cat', `/proc/${await servicePid(a, 'agent')}/status`)
    const megabytes = Number(/VmRSS:\s+(\d+)/.exec(rss)?.[1]) / 1024
    assert.ok(megabytes < 120, `the agent has ${megabytes} MB`)
  })

  test('leave no process after the agent is stopped', async () => {
    await inside(a, 's6-svc', '-wD', '-T', '60000', '-d', '/run/service/agent')
    assert.deepEqual(await handlerProcesses(a), [])
  })
})
