import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { eventKeyFromFileName, findMatchingKey } from '../../../src/events/handlers/event-keys.ts'
import { parseEventKey } from '../../../src/spec/event-names.ts'
import { load } from '../../spec/load.ts'
import { joinEvent, queryEvent, userEvent } from './samples.ts'

describe('the name of a handler file', () => {
  const names: [string, string | undefined][] = [
    ['member-join.sh', 'member-join'],
    ['join.py', 'member-join'],
    ['fail', 'member-failed'],
    ['user.deploy.sh', 'user:deploy'],
    ['user.deploy', 'user:deploy'],
    ['user.app.v2.py', 'user:app.v2'],
    ['query.load.py', 'query:load'],
    ['user.sh', 'user'],
    ['query', 'query'],
    ['all.sh', '*'],
    ['supervisor.sh', 'user:supervisor'],
    ['start.sh', 'start'],
    ['deploy.sh', undefined],
    ['user:deploy.sh', 'user:deploy'],
    ['user. .sh', undefined],
    ['', undefined],
  ]
  for (const [name, key] of names) {
    test(`${JSON.stringify(name)} subscribes to ${key ?? 'no event'}`, () => {
      assert.equal(eventKeyFromFileName(name), key)
    })
  }
})

test('the most specific key matches an event', () => {
  assert.equal(findMatchingKey(['*', 'user', 'user:a'], userEvent('a')), 'user:a')
  assert.equal(findMatchingKey(['*', 'user', 'user:a'], userEvent('b')), 'user')
  assert.equal(findMatchingKey(['*', 'user:a'], queryEvent('a')), '*')
  assert.equal(findMatchingKey(['member-leave'], joinEvent('x')), undefined)
})

test('serfnode.yml accepts the same keys as files and modules', async () => {
  const keys = [
    'join',
    'leave',
    'fail',
    'update',
    'reap',
    'supervisor',
    'all',
    '*',
    'user',
    'query',
    'start',
    'stop',
    'member-join',
    'member-failed',
    'user:deploy',
    'query:a.b',
  ]
  for (const key of keys) {
    const { settings } = await load(`handlers: {"${key}": ./x.sh}`)
    assert.deepEqual(settings.handlers[0]?.events, [parseEventKey(key)], key)
  }
  for (const key of ['deploy', 'user:', 'user:a b', 'member_join']) {
    assert.equal(parseEventKey(key), undefined)
    await assert.rejects(load(`handlers: {"${key}": ./x.sh}`), /unknown event/, key)
  }
})
