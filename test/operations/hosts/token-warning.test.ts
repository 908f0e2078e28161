import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { localSeedsWarning } from '../../../src/operations/keys/issue-token.ts'

const networkInterface = (address: string, prefix: number, family: 'IPv4' | 'IPv6' = 'IPv4') => ({
  address,
  family,
  cidr: `${address}/${prefix}`,
})
const interfaces = {
  lo: [networkInterface('127.0.0.1', 8), networkInterface('::1', 128, 'IPv6')],
  eth0: [networkInterface('172.17.0.2', 16)],
  eth1: [networkInterface('10.0.3.7', 24)],
}

describe('a token', () => {
  test('with only local seeds gets a warning that other hosts cannot use it, with a hint', () => {
    const problem = localSeedsWarning('engine', ['172.17.0.2:7946', '10.0.3.9:7946'], interfaces)
    assert.match(problem ?? '', /cannot reach 172\.17\.0\.2:7946, 10\.0\.3\.9:7946/)
    assert.match(problem ?? '', /start a node here with SERFNODE_REACH=hosts/)
  })

  test('gets no warning if a seed is remote, if other hosts reach the node, or without seeds', () => {
    for (const remote of ['10.0.4.9:7946', '[fd00::5]:7946', 'no address']) {
      assert.equal(localSeedsWarning('engine', ['172.17.0.2:7946', remote], interfaces), undefined)
    }
    assert.equal(localSeedsWarning('hosts', ['172.17.0.2:7946'], interfaces), undefined)
    assert.equal(localSeedsWarning(undefined, ['172.17.0.2:7946'], interfaces), undefined)
    assert.equal(localSeedsWarning('engine', [], interfaces), undefined)
  })
})
