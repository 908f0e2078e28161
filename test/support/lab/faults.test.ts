import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  describeFaults,
  iptablesRules,
  type LinkFaults,
  linkIsUp,
  NO_FAULTS,
  partitionCuts,
  withCut,
  withLoss,
  withoutFaults,
} from './faults.ts'
import { firstAddress, hostNames, labNames, macAddress, nextAddress } from './names.ts'

const rules = (faults: LinkFaults, host: string) =>
  iptablesRules(faults, host, firstAddress)
    .split('\n')
    .filter((line) => line.startsWith('-A'))

describe('link faults', () => {
  test('become iptables rules on the affected host only', () => {
    const faults = withCut(NO_FAULTS, { host: 'h3', how: 'input' })
    assert.deepEqual(rules(faults, 'h3'), ['-A LAB-IN -j DROP'])
    assert.deepEqual(rules(faults, 'h1'), [])
    const inputCut = withCut(NO_FAULTS, { host: 'h3', how: 'input', from: ['h1', 'h2'] })
    assert.deepEqual(rules(inputCut, 'h3'), [
      '-A LAB-IN -s 10.77.0.11 -j DROP',
      '-A LAB-IN -s 10.77.0.12 -j DROP',
    ])
    const outputCut = withCut(NO_FAULTS, { host: 'h1', how: 'output', to: ['h2'] })
    assert.deepEqual(rules(outputCut, 'h1'), ['-A LAB-OUT -d 10.77.0.12 -j DROP'])
  })

  test('accumulate, without duplicates', () => {
    const once = withCut(NO_FAULTS, { host: 'h1', how: 'input' })
    assert.equal(withCut(once, { host: 'h1', how: 'input' }), once)
    const both = withLoss(withCut(once, { host: 'h1', how: 'output' }), 12.5, ['h1', 'h2'])
    assert.deepEqual(rules(both, 'h1'), [
      '-A LAB-IN -j DROP',
      '-A LAB-OUT -j DROP',
      '-A LAB-IN -m statistic --mode random --probability 0.1250 -j DROP',
    ])
    assert.deepEqual(describeFaults(both, 'h1'), [
      'drops packets from all hosts',
      'drops packets to all hosts',
      'loses 12.5 %',
    ])
    assert.deepEqual(rules(withLoss(both, 0, ['h2']), 'h2'), [])
  })

  test('take a link down without a rule', () => {
    const faults = withCut(NO_FAULTS, { host: 'h2', how: 'link' })
    assert.deepEqual([linkIsUp(faults, 'h1'), linkIsUp(faults, 'h2')], [true, false])
    assert.deepEqual(rules(faults, 'h2'), [])
  })

  test('partition the hosts into two sides', () => {
    const faults = partitionCuts(['h1', 'h2'], ['h3']).reduce(withCut, NO_FAULTS)
    assert.deepEqual(rules(faults, 'h1'), ['-A LAB-IN -s 10.77.0.13 -j DROP'])
    assert.deepEqual(rules(faults, 'h3'), [
      '-A LAB-IN -s 10.77.0.11 -j DROP',
      '-A LAB-IN -s 10.77.0.12 -j DROP',
    ])
  })

  test('can be removed for one host or for all', () => {
    const cut = withCut(NO_FAULTS, { host: 'h1', how: 'input', from: ['h2'] })
    const faults = withLoss(withCut(cut, { host: 'h2', how: 'link' }), 10, ['h1', 'h2'])
    assert.deepEqual(describeFaults(withoutFaults(faults, 'h2'), 'h1'), [
      'drops packets from h2',
      'loses 10 %',
    ])
    assert.deepEqual(describeFaults(withoutFaults(faults, 'h2'), 'h2'), [])
    assert.deepEqual(withoutFaults(faults), NO_FAULTS)
  })

  test('are refused if they are invalid', () => {
    const invalid = [
      () => withCut(NO_FAULTS, { host: 'h1', how: 'input', from: ['h1'] }),
      () => withCut(NO_FAULTS, { host: 'h1', how: 'input', from: [] }),
      () => partitionCuts(['h1', 'h2'], ['h2']),
      () => withLoss(NO_FAULTS, 101, ['h1']),
      () => withLoss(NO_FAULTS, Number.NaN, ['h1']),
    ]
    for (const make of invalid) assert.throws(make, { name: 'LabError', code: 'bad_fault' })
  })
})

describe('the names in a lab', () => {
  test('derive from its id, which consists of letters and digits', () => {
    assert.equal(labNames('a1').cgroup, 'snlab-a1')
    assert.notEqual(labNames('a1').folder, labNames('a2').folder)
    for (const id of ['', '../x', 'a b', 'x'.repeat(21)]) {
      assert.throws(() => labNames(id), { code: 'bad_name' })
    }
  })

  test('give each host a unique IP and MAC address', () => {
    assert.deepEqual(hostNames(3), ['h1', 'h2', 'h3'])
    for (const count of [0, 100, 1.5, Number.NaN]) {
      assert.throws(() => hostNames(count), { code: 'bad_name' })
    }
    const hosts = hostNames(99)
    assert.equal(new Set(hosts.map(firstAddress)).size, 99)
    assert.equal(new Set(hosts.map(macAddress)).size, 99)
    assert.ok(hosts.every((host) => /^02(:[0-9a-f]{2}){5}$/.test(macAddress(host))))
  })

  test('give a readdressed host an unused address', () => {
    const taken = hostNames(99).map(firstAddress)
    assert.ok(!taken.includes(nextAddress(taken)))
    assert.equal(nextAddress(taken, '10.77.0.200'), '10.77.0.200')
    for (const invalid of [
      '10.77.0.1',
      '10.77.0.255',
      '10.77.1.5',
      '10.77.0.',
      'x',
      '10.77.0.11',
    ]) {
      assert.throws(() => nextAddress(taken, invalid), { code: 'bad_fault' })
    }
  })
})
