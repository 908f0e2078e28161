import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  addressAt,
  contains,
  createRangeLookup,
  isAddress,
  isCidr,
  normalizeIp,
  offsetIn,
  overlaps,
  rangeSize,
  subnetAt,
} from '../../src/lib/ip.ts'

describe('IP arithmetic', () => {
  test('accepts only plain addresses and ranges', () => {
    for (const text of ['10.0.0.0/8', '0.0.0.0/0', 'fd00::/64']) assert.ok(isCidr(text), text)
    for (const text of ['10.0.0.0', '10.0.0.0/33', '10.0.0.0/08', 'fe80::%a/64', '10.0.0.0/8\n'])
      assert.ok(!isCidr(text), text)
    assert.ok(!isAddress('fe80::1%eth0'))
    assert.ok(!isAddress('fd00::1', 4))
  })

  test('counts from either end of a range', () => {
    assert.equal(addressAt('10.1.0.0/21', 257), '10.1.1.1')
    assert.equal(addressAt('10.1.0.0/21', -2), '10.1.7.254')
    assert.equal(addressAt('fd00:1::/64', 257), 'fd00:1::101')
    assert.equal(addressAt('fd00:1::/64', -1), 'fd00:1::ffff:ffff:ffff:ffff')
    assert.equal(offsetIn('10.1.0.0/21', '10.1.1.1'), 257)
    assert.equal(rangeSize('10.1.0.0/21'), 2048)
  })

  test('divides a range', () => {
    assert.equal(subnetAt('10.208.0.0/12', 21, 33), '10.209.8.0/21')
    assert.equal(subnetAt('fd00::/48', 64, 17), 'fd00:0:0:11::/64')
  })

  test('compares ranges and addresses of one family only', () => {
    assert.ok(overlaps('10.0.0.0/8', '10.2.0.0/16'))
    assert.ok(!overlaps('10.0.0.0/24', '10.0.1.0/24'))
    assert.ok(!overlaps('::/0', '10.0.0.1'))
    assert.ok(contains('10.0.0.0/24', '10.0.0.255'))
    assert.ok(!contains('10.0.0.0/24', '10.0.0.0/23'))
  })

  test('has one spelling for each address and range', () => {
    assert.equal(normalizeIp('FD00:0:0::0010'), 'fd00::10')
    assert.equal(normalizeIp('64:ff9b::10.0.0.1'), '64:ff9b::a00:1')
    assert.equal(normalizeIp('10.0.0.7/24'), '10.0.0.0/24')
  })
})

test('a range lookup finds the first range that holds all of an address or a range', () => {
  const find = createRangeLookup(['10.0.1.0/24', '10.0.0.0/16', '::/64'], String)
  assert.equal(find('10.0.1.255'), '10.0.1.0/24')
  assert.equal(find('10.0.0.0/23'), '10.0.0.0/16')
  assert.equal(find('10.1.0.0'), undefined)
})
