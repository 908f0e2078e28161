import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import {
  findClusterListeners,
  judgeBinding,
} from '../../../src/network/advertise/cluster-listeners.ts'
import {
  formatAddressChoice,
  formatAddressInputs,
  hasClusterBind,
  readAddressChoice,
} from '../../../src/network/advertise/host-address/address-files.ts'
import { dial, listen } from '../../../src/network/advertise/host-address/dial.ts'
import { RELAY_OF } from '../../../src/network/advertise/relay/relay-container.ts'

describe('a trial connection', () => {
  test('tells where it came from, and does not count with another listener', async (t) => {
    const stop = new AbortController()
    t.after(() => stop.abort())
    const targets = [`127.0.0.1:${await listen({ port: 0, password: 'right' }, stop.signal)}`]
    const expected = { source: '127.0.0.1', seenAs: '127.0.0.1' }
    assert.deepEqual(await dial({ targets, password: 'right' }), expected)
    assert.deepEqual(await dial({ targets, password: 'wrong' }), {})
    assert.deepEqual(await dial({ targets }), { source: '127.0.0.1' })
    assert.deepEqual(await dial({ targets: [] }), {})
  })
})

describe('a chosen address', () => {
  test('overrides the SERF_IP of its time, and yields to a later one', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-choice-'))
    t.after(() => rm(folder, { recursive: true }))
    const path = join(folder, 'choice.json')
    const choice = { address: '10.0.0.2', network: '10.0.0.0/24', overrides: '203.0.113.2' }
    await writeFile(path, formatAddressChoice(choice))
    assert.deepEqual(await readAddressChoice(undefined, path), choice)
    assert.deepEqual(await readAddressChoice('203.0.113.2', path), choice)
    assert.equal(await readAddressChoice('203.0.113.3', path), undefined)
    await writeFile(path, formatAddressChoice(undefined))
    assert.equal(await readAddressChoice(undefined, path), undefined)
  })
})

describe("where a host's cluster ports listen", () => {
  const container = (Id: string, Labels: Record<string, string>, IP: string, port: number) => ({
    Id,
    Labels,
    Ports: [{ IP, PublicPort: port, PrivatePort: port, Type: 'tcp' as const }],
  })
  const relay = container('r', { [RELAY_OF]: 'node' }, '10.0.0.2', 7946)
  const tunnel = container('t', { 'io.serfnode.helper': 'tunnel' }, '::', 7840)

  test("includes the tunnel's port, and not the relay of another node", () => {
    assert.deepEqual(findClusterListeners([relay, tunnel], 'node', 7946), {
      addresses: ['10.0.0.2', 'all'],
      fixed: [],
    })
    assert.deepEqual(findClusterListeners([relay], 'other', 7946).addresses, [])
  })

  test('is fixed if the node has published them itself', () => {
    const node = container('node', {}, '10.0.0.2', 7946)
    assert.deepEqual(findClusterListeners([node, tunnel], 'node', 7946), {
      addresses: ['10.0.0.2', 'all'],
      fixed: ['10.0.0.2'],
    })
  })

  test('is `all` for the wildcard address of either family', () => {
    const node = container('node', {}, '::', 7946)
    const open = container('t', { 'io.serfnode.helper': 'tunnel' }, '0.0.0.0', 7840)
    assert.deepEqual(findClusterListeners([node, open], 'node', 7946), {
      addresses: ['all'],
      fixed: ['all'],
    })
  })

  test('is as wanted only once every port has moved', () => {
    const judge = (addresses: string[], wanted?: string, fixed: string[] = []) =>
      judgeBinding({ addresses, fixed }, wanted)
    assert.equal(judge(['10.0.0.2'], '10.0.0.2'), 'applied')
    assert.equal(judge(['all'], undefined, ['all']), 'applied')
    assert.equal(judge(['10.0.0.2', 'all'], '10.0.0.2'), 'pending')
    assert.equal(judge([]), 'pending')
    assert.equal(judge(['all'], '10.0.0.2', ['all']), 'fixed')
  })

  test('shows in the inputs of an agent whether it still has cluster_bind', () => {
    for (const choice of [undefined, { address: '10.0.0.2', network: '10.0.0.0/24' }]) {
      assert.equal(hasClusterBind(formatAddressInputs(choice, 'all')), true)
      assert.equal(hasClusterBind(formatAddressInputs(choice, undefined)), false)
    }
  })
})
