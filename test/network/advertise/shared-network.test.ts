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
const on = (name: string, ...networks: string[]) => ({ name, networks, reach: 'engine' as const })

describe('a node on several networks', () => {
  test('is met on the one on which the others are, whichever has the default route', () => {
    const found = chooseSharedNetwork(BOTH, [on('proxy', 'front')], '172.18.0.2')
    assert.deepEqual(found, { ip: '172.19.0.2' })
  })

  test('keeps its address when that makes no difference to the others', () => {
    assert.deepEqual(chooseSharedNetwork(BOTH, [], '172.19.0.2'), { ip: '172.19.0.2' })
    assert.deepEqual(chooseSharedNetwork(BOTH, [on('all', 'front', 'back')], '172.19.0.2'), {
      ip: '172.19.0.2',
    })
  })

  test('is not met by all when some are on one network and some on another', () => {
    const db = on('db', 'back')
    const { apart } = chooseSharedNetwork(BOTH, [on('proxy', 'front'), db], '172.19.0.2')
    assert.equal(apart, db)
  })
})

describe('a node that shares no network with this one', () => {
  test('is apart as soon as it says that it is of the cluster', () => {
    const { reach: _, ...unknown } = on('shop', 'shop')
    assert.deepEqual(chooseSharedNetwork(BOTH, [unknown], '172.18.0.2'), { ip: '172.18.0.2' })
    assert.equal(chooseSharedNetwork(BOTH, [on('shop', 'shop')], '172.18.0.2').apart?.name, 'shop')
  })
})
