import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { chooseSharedNetwork } from '../../../src/network/advertise/neighbors.ts'

const net = (name: string, ip: string) => ({
  name,
  ip,
  driver: 'bridge',
  internal: false,
  prefix: 16,
})
const BOTH = [net('back', '172.18.0.2'), net('front', '172.19.0.2')]
const neighbor = (name: string, ...networks: string[]) => ({
  name,
  networks,
  reach: 'engine' as const,
})

describe('a node on several networks', () => {
  test('uses the one that its neighbors are on, whichever has the default route', () => {
    const shared = chooseSharedNetwork(BOTH, [neighbor('proxy', 'front')], '172.18.0.2')
    assert.deepEqual(shared, { ip: '172.19.0.2' })
  })

  test('keeps its address when that makes no difference to its neighbors', () => {
    assert.deepEqual(chooseSharedNetwork(BOTH, [], '172.19.0.2'), { ip: '172.19.0.2' })
    assert.deepEqual(chooseSharedNetwork(BOTH, [neighbor('all', 'front', 'back')], '172.19.0.2'), {
      ip: '172.19.0.2',
    })
  })

  test('reports an isolated neighbor when its neighbors are on different networks', () => {
    const db = neighbor('db', 'back')
    const { isolated } = chooseSharedNetwork(BOTH, [neighbor('proxy', 'front'), db], '172.19.0.2')
    assert.equal(isolated, db)
  })
})

describe('a neighbor that shares no network with this node', () => {
  test('counts as isolated once its state shows that it is in the cluster', () => {
    const { reach: _, ...unknown } = neighbor('shop', 'shop')
    assert.deepEqual(chooseSharedNetwork(BOTH, [unknown], '172.18.0.2'), { ip: '172.18.0.2' })
    assert.equal(
      chooseSharedNetwork(BOTH, [neighbor('shop', 'shop')], '172.18.0.2').isolated?.name,
      'shop',
    )
  })
})
