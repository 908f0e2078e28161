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
  // Queries are sent by the agents, so their view counts.
  for (const node of [web, other]) await untilAgentSees(node, 5)
})
after(() => cluster[Symbol.dispose]())

/** The maximum timeout. runQuery fails before a query could use it up. */
const MAX_TIMEOUT_S = '60'

const names = (answers: { name: string }[]) => answers.map(({ name }) => name).sort()

describe('a query in a cluster of nodes and plain Serf agents', () => {
  test('ends when all nodes have answered, long before its timeout', async () => {
    const { answers, end } = await runQuery(web, 'where', '--timeout', MAX_TIMEOUT_S)
    assert.deepEqual(names(answers), ['db-1', 'other-1', 'web-1'])
    assert.deepEqual(end, { answered: 3, none: 0, silent: [] })
  })

  test('without any handler ends as quickly, with no answer', async () => {
    const { answers, end } = await runQuery(web, 'uptime', '--timeout', MAX_TIMEOUT_S)
    assert.deepEqual([answers, end.none, end.silent], [[], 3, []])
    const argv = ['exec', web, 'serfnode', 'query', 'uptime', '--timeout', MAX_TIMEOUT_S]
    const { code, stderr } = await tryDocker(argv)
    assert.deepEqual([code, stderr], [0, 'no answer\n'])
  })

  test('for a role goes only to that role, matched literally', async () => {
    const { answers, end } = await runQuery(
      other,
      'where',
      '--role',
      'd.b',
      '--timeout',
      MAX_TIMEOUT_S,
    )
    assert.deepEqual([names(answers), end.silent], [['db-1'], []])
    const history = await eventHistory(other)
    assert.equal(history.at(-1)?.payload === 'dxb', false)
    const nobody = await runQuery(other, 'where', '--role', 'none', '--timeout', MAX_TIMEOUT_S)
    assert.deepEqual(nobody.end, { answered: 0, none: 0, silent: [] })
  })

  test('for a tag or for names goes only to matching members', async () => {
    const tagged = await runQuery(web, 'where', '--tag', 'name=other-1', '--timeout', MAX_TIMEOUT_S)
    assert.deepEqual(names(tagged.answers), ['other-1'])
    const both = ['--node-filter', 'db-1', '--node-filter', 'web-1']
    const named = await runQuery(web, 'where', ...both, '--timeout', MAX_TIMEOUT_S)
    assert.deepEqual(names(named.answers), ['db-1', 'web-1'])
    const none = ['--node-filter', 'db-1', '--tag', 'role=web']
    assert.deepEqual((await runQuery(web, 'where', ...none)).end.answered, 0)
  })

  test('waits for a plain agent if it is named, or if no node matches', async () => {
    const named = await runQuery(
      web,
      'load',
      '--node-filter',
      'plain-two',
      '--timeout',
      MAX_TIMEOUT_S,
    )
    assert.deepEqual(names(named.answers), ['plain-two'])
    assert.equal(named.answers[0]?.payload, '0.5\n')
    const unanswered = await runQuery(web, 'load', '--node-filter', 'plain-one', '--timeout', '1')
    assert.deepEqual(unanswered.end, {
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

  test('with an empty filter is refused, and no Serf crashes', async () => {
    for (const filter of [
      ['--role', ''],
      ['--node-filter', ''],
      ['--tag', 'x='],
      ['--tag', '=x'],
    ]) {
      const argv = ['exec', web, 'serfnode', 'query', 'where', ...filter]
      const { code, stderr } = await tryDocker(argv)
      assert.equal(code, 2, `${filter.join(' ')}: ${stderr}`)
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
      [1, 'error: query the members: recipient nobody: no member of that name'],
    )
    await untilMembers(web, 5)
  })

  /** Pauses only the agent: a node whose Serf is paused soon counts as failed and is no longer queried. */
  const whilePaused = async <T>(container: string, act: () => Promise<T>): Promise<T> => {
    await inside(container, 's6-svc', '-p', '/run/service/agent')
    try {
      return await act()
    } finally {
      await inside(container, 's6-svc', '-c', '/run/service/agent')
    }
  }

  test('names a node that has not answered at the timeout', async () => {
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
