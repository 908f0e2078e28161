// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { HandlerReport } from '../../../src/events/handlers/types.ts'
import { testCluster, untilMembers } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { handlerFiles, handlerProcesses } from '../../support/handler-files.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { killServices, untilLogged } from '../../support/node.ts'

const guide = readFileSync(new URL('../../../docs/nodes/handlers.md', import.meta.url), 'utf8')

/** The source of a handler as the handlers guide shows it. */
const fromGuide = (file: string): string => {
  const [, text] =
    new RegExp(`^\`handlers/${file}\`[\\s\\S]*?\\n\`\`\`\\w+\\n([\\s\\S]*?)\`\`\``, 'm').exec(
      guide,
    ) ?? []
  assert.ok(text, file)
  return text
}

const FILES = {
  'user.deploy.sh': fromGuide('user.deploy.sh'),
  'deploys.ts': fromGuide('deploys.ts'),
  // Written as for plain Serf.
  'query.who.sh': `#!/bin/sh
read payload
echo "$SERF_SELF_NAME $SERF_SELF_ROLE $SERF_TAG_ROLE $SERF_QUERY_NAME $payload"`,
  'member-join.sh': `#!/bin/sh
while read name addr role tags; do echo "$SERF_EVENT $name $addr $role $tags" >> joins; done`,
  'query.me.sh': `#!/bin/sh
id -u; id -G; pwd
for file in /run/serfnode/boot.json /var/lib/serfnode/secret.json /var/run/docker.sock; do
  [ -r $file ] && echo "may read $file"
done
env | grep -c TOP || true`,
  'socket.sh': `#!/bin/sh
cd / && cd && touch at-home && ls
[ -w "\${DOCKER_HOST#unix://}" ] && echo "may use the engine"`,
  'query.leave.sh': `#!/bin/sh
setsid sleep 12345 < /dev/null > /dev/null 2>&1 &
echo left`,
  'user.greet': `#!/bin/sh
touch greeted
exec sleep 23456`,
  'all.sh': `#!/bin/sh
[ "$SERF_EVENT" = query ] || echo "$SERF_EVENT $SERF_USER_EVENT" >> heard`,
  'state.ts': `import type { Handlers } from 'serfnode'
type Sum = { total: number }
const sum: Sum = { total: 0 }
export default {
  'user:add'(event) { sum.total += Number(event.text) },
  'query:sum': () => sum.total,
  'query:raise': async (event, node) => { await node.raise('add', '100'); return 'raised' },
  'query:roles': async (event, node) =>
    (await node.catalog()).members.map(({ role }) => role).sort(),
  async 'query:others'(event, node) {
    const found: unknown[] = []
    for await (const one of node.ask('sum', '', { role: 'web', timeoutMs: 60_000 }))
      found.push(one.type === 'answer' ? one.text : one.none)
    return found
  },
} satisfies Handlers`,
}

describe('handlers of a node', () => {
  const cluster = testCluster('handlers')
  let a: string

  before(async () => {
    const args = handlerFiles(cluster.folder, FILES)
    a = await cluster.start('a', {
      role: 'db',
      args,
      env: { NODE_NAME: 'a', TOP: 'secret' },
      // The child ignores its stop signal, which gives the handlers of the `stop` event time to run.
      yml: `handlers: {"query:socket": {file: /handlers/socket.sh, docker_socket: true}}
children: {deaf: {image: '${BASE}', command: sleep 1d}}`,
    })
    await inside(a, '/me')
    await cluster.start('b', { role: 'web', peer: a })
    await untilMembers(a, 2)
  })
  after(() => cluster[Symbol.dispose]())

  const query = async (name: string, payload = ''): Promise<string> => {
    const args = ['query', name, payload, '--node-filter', 'a', '--timeout', '60', '--json']
    const [answer = ''] = (await inside(a, 'serfnode', ...args)).split('\n')
    return JSON.parse(answer).payload ?? ''
  }
  const handlerFolder = (handler: string): string => `/run/serfnode/handlers/${handler}`
  const reports = async (): Promise<HandlerReport[]> =>
    JSON.parse(await inside(a, 'serfnode', 'handlers', '--json'))

  test('a script for plain Serf answers a query', async () => {
    assert.match(await query('who', 'hello'), /^a\.[0-9a-f]{6} db db who hello\n$/)
  })

  test('a script for plain Serf receives member-join', async () => {
    await eventually(async () => {
      const joins = await inside(a, 'cat', `${handlerFolder('member-join.sh')}/joins`)
      assert.match(joins, /^member-join web-\S+ [\d.]+ web \S*role=web/m)
      assert.match(joins, /^member-join a\.\S+ [\d.]+ db \S*name=a/m)
    })
  })

  test('a module keeps its state between events', async () => {
    for (const amount of ['1', '2', '39']) await inside(a, 'serfnode', 'event', 'add', amount)
    await eventually(async () => assert.equal(await query('sum'), '42'))
  })

  test('a module reads the catalog, emits events and sends queries', async () => {
    await untilEqual(() => query('roles'), '["db","web"]')
    assert.equal(await query('raise'), 'raised')
    await eventually(async () => assert.equal(await query('sum'), '142'))
    assert.equal(await query('others'), '[1]')
  })

  test('the examples in the guide work as described', async () => {
    assert.equal(await query('last-deploy'), 'none')
    await inside(a, 'serfnode', 'event', 'deploy', 'v42')
    await eventually(async () => assert.equal(await query('last-deploy'), 'v42'))
    await untilLogged(a, /a\.[0-9a-f]{6} deploys v42/)
  })

  test("each has its own uid and folder, and no access to the node's secrets", async () => {
    const handler = 'query.me.sh'
    const [uid, groups, dir, ...rest] = (await query('me')).trim().split('\n')
    assert.ok(Number(uid) >= 60_100)
    assert.deepEqual([groups, dir, rest], [uid, handlerFolder(handler), ['0']])
  })

  test('a handler with docker_socket can use the engine', async () => {
    assert.equal(await query('socket'), 'at-home\nmay use the engine\n')
  })

  test('processes that a script leaves behind are killed', async () => {
    assert.equal(await query('leave'), 'left\n')
    const leftovers = async () =>
      (await handlerProcesses(a)).filter(({ command }) => /12345/.test(command))
    await untilEqual(leftovers, [])
  })

  test('events are delivered once across an agent kill, which also ends running handlers', async () => {
    const received = () => inside(a, 'cat', `${handlerFolder('all.sh')}/heard`)
    await inside(a, 'serfnode', 'event', 'greet')
    await eventually(() => inside(a, 'test', '-e', `${handlerFolder('user.greet')}/greeted`))
    // Events still queued for a handler are lost when the agent is killed.
    for (const pattern of [/^start\b/m, /^user greet$/m]) await untilMatch(received, pattern)
    await killServices(a, 'agent')
    await eventually(async () => {
      const processes = await handlerProcesses(a)
      const names = processes.map(({ command }) => command.trim().split('/').at(-1))
      assert.deepEqual(names.sort(), ['deploys.ts', 'state.ts'])
    })
    // The module was restarted, and its state was in memory.
    await eventually(async () => assert.equal(await query('sum'), '0'))
    const lines = (await received()).split('\n').map((line) => line.trim())
    const counts = ['start', 'user greet', 'user add'].map(
      (event) => lines.filter((line) => line === event).length,
    )
    assert.deepEqual(counts, [1, 1, 4])
  })

  test('serfnode handlers shows their state and statistics', async () => {
    await query('who')
    await eventually(async () => {
      const handlers = await reports()
      const files = handlers.map(({ file }) => file.replace('/handlers/', ''))
      assert.deepEqual(files.sort(), Object.keys(FILES).sort())
      const who = handlers.find(({ name }) => name === 'query.who.sh')
      assert.deepEqual([who?.state, who?.runs, who?.failures], ['idle', 1, 0])
      assert.equal((who?.p50_ms ?? 0) > 0, true)
    })
    const table = () => inside(a, 'serfnode', 'handlers')
    assert.match(await table(), /^NAME +EVENTS +STATE +RUNS +FAILED +QUEUE +/)
    await untilMatch(table, /^state\.ts +user:add, query:sum, .* idle /m)
  })
  test('receive the stop event of the node', async () => {
    await docker('stop', a)
    const file = join(cluster.folder, 'heard')
    await docker('cp', `${a}:${handlerFolder('all.sh')}/heard`, file)
    assert.match(readFileSync(file, 'utf8'), /^stop $/m)
  })
})
