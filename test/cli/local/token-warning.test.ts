import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { localSeedsWarning } from '../../../src/cli/local/token-warning.ts'

const at = (address: string, prefix: number, family: 'IPv4' | 'IPv6' = 'IPv4') => ({
  address,
  family,
  cidr: `${address}/${prefix}`,
})
const interfaces = {
  lo: [at('127.0.0.1', 8), at('::1', 128, 'IPv6')],
  eth0: [at('172.17.0.2', 16)],
  eth1: [at('10.0.3.7', 24)],
}

describe('a token', () => {
  test('that leads to the own networks only says that other hosts cannot use it, and what to do', () => {
    const problem = localSeedsWarning('engine', ['172.17.0.2:7946', '10.0.3.9:7946'], interfaces)
    assert.match(problem ?? '', /cannot reach 172\.17\.0\.2:7946, 10\.0\.3\.9:7946/)
    assert.match(problem ?? '', /start a node here with SERFNODE_REACH=hosts/)
  })

  test('of which one seed lies elsewhere is well, and one of reach "hosts", and one without seeds', () => {
    for (const elsewhere of ['10.0.4.9:7946', '[fd00::5]:7946', 'no address']) {
      assert.equal(
        localSeedsWarning('engine', ['172.17.0.2:7946', elsewhere], interfaces),
        undefined,
      )
    }
    assert.equal(localSeedsWarning('hosts', ['172.17.0.2:7946'], interfaces), undefined)
    assert.equal(localSeedsWarning(undefined, ['172.17.0.2:7946'], interfaces), undefined)
    assert.equal(localSeedsWarning('engine', [], interfaces), undefined)
  })
})
