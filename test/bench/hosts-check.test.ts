import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findFault } from '../../bench/hosts-reader/check.ts'
import { layOut, parseHosts, toManagedLine } from '../../src/network/hosts-file/managed-block.ts'

const docker = '127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost\n172.17.0.2\tabc\n'
const foreign = new Set(docker.split('\n'))
const names = new Map([
  ['web', '10.0.0.1'],
  ['db', '10.0.0.2'],
  ['queue', '10.0.0.3'],
])
const lines = [
  toManagedLine('10.0.0.1 web-1.node.serf', 'web'),
  toManagedLine('10.0.0.2', 'db'),
  toManagedLine('10.0.0.3', 'queue'),
]
const complete = layOut(parseHosts(docker), lines).text
const check = (text: string) => findFault(text, foreign, (name) => names.get(name))

test('a valid hosts file has no fault, even with a gap or trailing padding', () => {
  const withHole = layOut(parseHosts(complete), lines.slice(1)).text
  for (const text of [docker, complete, withHole, `${complete}\n\n\n`])
    assert.equal(check(text), undefined)
})

test('truncation anywhere but at a line boundary is a fault', () => {
  for (let length = 0; length < complete.length; length += 1) {
    const text = complete.slice(0, length)
    if (length > 0 && text.endsWith('\n')) continue
    assert.notEqual(check(text), undefined, JSON.stringify(text))
  }
  assert.equal(check(''), 'empty')
})

test('a missing localhost, a wrong address and a torn line are faults', () => {
  assert.equal(check(complete.replace('127.0.0.1\tlocalhost\n', '')), 'no localhost')
  assert.equal(check(complete.replace('10.0.0.2 db ', '10.0.0.2 d  ')), 'wrong address')
  assert.equal(check(complete.replace('10.0.0.2 db ', '10.0.0.3 db ')), 'wrong address')
  assert.equal(check(complete.replace('10.0.0.2 db ', '10.0.0.2db')), 'half a line')
  assert.equal(check(complete.replace('172.17.0.2\tabc', '172.17.0')), 'half a line')
})
