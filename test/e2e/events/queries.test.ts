// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilAgentSees } from '../../support/api.ts'
import { testCluster, untilMembers } from '../../support/cluster.ts'
import { tryDocker } from '../../support/docker.ts'
import { eventHistory, runQuery } from '../../support/events.ts'
import { inside } from '../../support/inside.ts'
import { startPlainSerfs } from '../../support/plain-serf.ts'

const cluster = testCluster('queries')
let web: string
let db: string
let other: string

before(async () => {
  web = await cluster.start('web', { role: 'web', env: { NODE_NAME: 'web-1' } })
  db = await cluster.start('db', { role: 'd.b', env: { NODE_NAME: 'db-1' } })
  other = await cluster.start('other', { role: 'dxb', env: { NODE_NAME: 'other-1' } })
  await untilMembers(web, 3)
  const plain = [
    { member: 'plain-one', tags: { zone: 'attic' } },
    { member: 'plain-two', handlers: { 'query:load': 'echo 0.5' } },
  ]
  await startPlainSerfs(cluster, 'plain', { of: web, members: plain })
  // The agents ask.
  for (const node of [web, other]) await untilAgentSees(node, 5)
})
after(() => cluster[Symbol.dispose]())

/** The most that there is. A query that used it up would be ended as an error before. */
const LONG_S = '60'

const names = (answers: { name: string }[]) => answers.map(({ name }) => name).sort()

describe('a query in a cluster of nodes and plain serf agents', () => {
  test('ends when all nodes have answered, long before the time that serf gives it', async () => {
    const { answers, end } = await runQuery(web, 'where', '--timeout', LONG_S)
    assert.deepEqual(names(answers), ['db-1', 'other-1', 'web-1'])
    assert.deepEqual(end, { answered: 3, none: 0, silent: [] })
  })

  test('for which nobody has a handler ends as soon, without any answer', async () => {
    const { answers, end } = await runQuery(web, 'uptime', '--timeout', LONG_S)
    assert.deepEqual([answers, end.none, end.silent], [[], 3, []])
    const argv = ['exec', web, 'serfnode', 'query', 'uptime', '--timeout', LONG_S]
    const { code, stderr } = await tryDocker(argv)
    assert.deepEqual([code, stderr], [0, 'no answer\n'])
  })

  test('of a role goes to that role alone, taken word for word', async () => {
    const { answers, end } = await runQuery(other, 'where', '--role', 'd.b', '--timeout', LONG_S)
    assert.deepEqual([names(answers), end.silent], [['db-1'], []])
    const heard = await eventHistory(other)
    assert.equal(heard.at(-1)?.payload === 'dxb', false)
    const nobody = await runQuery(other, 'where', '--role', 'none', '--timeout', LONG_S)
    assert.deepEqual(nobody.end, { answered: 0, none: 0, silent: [] })
  })

  test('of a tag and of names goes to whom they fit', async () => {
    const tagged = await runQuery(web, 'where', '--tag', 'name=other-1', '--timeout', LONG_S)
    assert.deepEqual(names(tagged.answers), ['other-1'])
    const both = ['--node-filter', 'db-1', '--node-filter', 'web-1']
    const named = await runQuery(web, 'where', ...both, '--timeout', LONG_S)
    assert.deepEqual(names(named.answers), ['db-1', 'web-1'])
    const none = ['--node-filter', 'db-1', '--tag', 'role=web']
    assert.deepEqual((await runQuery(web, 'where', ...none)).end.answered, 0)
  })

  test('waits for a plain agent when it is named, or nobody else is asked', async () => {
    const named = await runQuery(web, 'load', '--node-filter', 'plain-two', '--timeout', LONG_S)
    assert.deepEqual(names(named.answers), ['plain-two'])
    assert.equal(named.answers[0]?.payload, '0.5\n')
    const deaf = await runQuery(web, 'load', '--node-filter', 'plain-one', '--timeout', '1')
    assert.deepEqual(deaf.end, {
      answered: 0,
      none: 0,
      silent: [{ id: 'plain-one', name: 'plain-one' }],
    })
    const alone = await runQuery(web, 'load', '--tag', 'zone=attic', '--timeout', '1')
    assert.deepEqual(
      alone.end.silent.map(({ name }) => name),
      ['plain-one'],
    )
  })

  test('with an empty filter anywhere is refused, and every serf lives on', async () => {
    for (const wrong of [
      ['--role', ''],
      ['--node-filter', ''],
      ['--tag', 'x='],
      ['--tag', '=x'],
    ]) {
      const argv = ['exec', web, 'serfnode', 'query', 'where', ...wrong]
      const { code, stderr } = await tryDocker(argv)
      assert.equal(code, 2, `${wrong.join(' ')}: ${stderr}`)
    }
    const { code, stderr } = await tryDocker([
      'exec',
      web,
      'serfnode',
      'query',
      'where',
      '--node-filter',
      'nobody',
    ])
    assert.deepEqual(
      [code, stderr.split('\n')[0]],
      [1, 'error: ask the members: ask nobody: no member of that name'],
    )
    await untilMembers(web, 5)
  })

  /** Its serf goes on: a node that is paused as a whole soon counts as failed, and is not asked any more. */
  const whilePaused = async <T>(container: string, act: () => Promise<T>): Promise<T> => {
    await inside(container, 's6-svc', '-p', '/run/service/agent')
    try {
      return await act()
    } finally {
      await inside(container, 's6-svc', '-c', '/run/service/agent')
    }
  }

  test('names a node that stays silent, when the time is over', async () => {
    const { answers, end } = await whilePaused(db, () => runQuery(web, 'where', '--timeout', '10'))
    assert.deepEqual(names(answers), ['other-1', 'web-1'])
    assert.deepEqual(
      end.silent.map(({ name }) => name),
      ['db-1'],
    )
    const argv = ['exec', web, 'serfnode', 'query', 'where', '--timeout', '9500ms']
    const { stdout, stderr } = await whilePaused(db, () => tryDocker(argv))
    assert.match(stdout, /^web-1: \{/m)
    assert.equal(stderr, 'silent: db-1\n')
  })
})
