import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isOlderThan } from '../../../src/spec/versions/is-older-than.ts'
import { capabilitiesOf, engineLabelsOf, type HostVersion } from '../../support/host-versions.ts'

const olderThan = (version: HostVersion) =>
  (['1.1.0', '1.9.4', '1.11.0'] as const).filter((than) => {
    const isOlder = isOlderThan({ engineLabels: engineLabelsOf(version) }, than)
    assert.equal(isOlderThan({ capabilities: capabilitiesOf(version) }, than), isOlder)
    return isOlder
  })

test('the record and the view of a host tell which versions it is older than', () => {
  assert.deepEqual(olderThan('1.0.0'), ['1.1.0', '1.9.4', '1.11.0'])
  assert.deepEqual(olderThan('1.1.0'), ['1.9.4', '1.11.0'])
  assert.deepEqual(olderThan('1.9.4'), ['1.11.0'])
  assert.deepEqual(olderThan('current'), [])
  assert.equal(isOlderThan({}, '1.1.0'), true)
})

test('a version between two released ones counts as the earlier', () => {
  assert.deepEqual(olderThan('1.5.0'), olderThan('1.1.0'))
})

test('a host still advertises every capability that released hosts ask for', () => {
  const current = capabilitiesOf('current')
  assert.deepEqual(
    capabilitiesOf('1.9.4').filter((name) => !current.includes(name)),
    [],
  )
})
