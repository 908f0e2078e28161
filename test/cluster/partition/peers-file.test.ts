import assert from 'node:assert/strict'
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { KnownMember } from '../../../src/cluster/partition/known-members.ts'
import { readPeers, savePeers, serializePeers } from '../../../src/cluster/partition/peers-file.ts'

const peer = (n: number, change: Partial<KnownMember> = {}): KnownMember => ({
  id: `n${n}.${n}`,
  name: `n${n}`,
  role: 'a b',
  addr: `10.0.0.${n % 250}`,
  port: 7946,
  tags: { name: `n${n}`, timestamp: '1' },
  status: 'alive',
  firstSeen: n,
  isWitnessed: true,
  ...change,
})

describe('the peers file', () => {
  let dir: string
  before(async () => {
    dir = join(await mkdtemp(join(tmpdir(), 'sn-peers-')), 'state')
  })
  after(() => rm(join(dir, '..'), { recursive: true }))

  test('is empty at first, returns what was saved, and is readable only by its owner', async () => {
    assert.deepEqual(await readPeers(dir), [])
    const peers = [peer(1), peer(2, { addr: 'fd00::1', status: 'failed', lostAt: 5 })]
    await savePeers(serializePeers(peers), dir)
    assert.deepEqual(await readPeers(dir), peers)
    assert.equal((await stat(join(dir, 'peers.json'))).mode & 0o777, 0o600)
  })

  test('keeps only the needed tags, and lists live members before recently lost ones', () => {
    const tags = { name: 'n1', timestamp: '1', ports: '80t80', peer_port: '7948' }
    const peers = [
      peer(3, { status: 'failed', lostAt: 5 }),
      peer(2, { status: 'failed', lostAt: 9 }),
      peer(1, { tags }),
    ]
    const saved: KnownMember[] = JSON.parse(serializePeers(peers))
    assert.deepEqual(
      saved.map(({ id }) => id),
      ['n1.1', 'n2.2', 'n3.3'],
    )
    assert.deepEqual(saved[0]?.tags, { name: 'n1', timestamp: '1', peer_port: '7948' })
    const many = Array.from({ length: 500 }, (_, index) => peer(index))
    assert.equal(JSON.parse(serializePeers(many)).length, 128)
  })

  test('yields the valid entries of a damaged file', async () => {
    const good = peer(1)
    const bad = [
      null,
      3,
      '10.0.0.1:7946',
      {},
      { ...good, addr: 'localhost' },
      { ...good, id: 'a b' },

      { ...good, port: '1' },
      { ...good, port: 70_000 },
      { ...good, status: 'left' },
      { ...good, lostAt: 'x' },
    ]
    await writeFile(join(dir, 'peers.json'), JSON.stringify([...bad, good]))
    assert.deepEqual(await readPeers(dir), [good])
    for (const text of ['[', '{}', '']) {
      await writeFile(join(dir, 'peers.json'), text)
      assert.deepEqual(await readPeers(dir), [])
    }
  })

  test('keeps an entry whose tags or witness flag are missing or invalid', async () => {
    const { tags: _, isWitnessed: __, ...bare } = peer(1)
    const entries = [bare, { ...bare, tags: 7, isWitnessed: 'yes' }, { ...bare, tags: { name: 7 } }]
    await writeFile(join(dir, 'peers.json'), JSON.stringify(entries))
    const expected = { ...bare, tags: {}, isWitnessed: false }
    assert.deepEqual(await readPeers(dir), [expected, expected, expected])
  })
})
