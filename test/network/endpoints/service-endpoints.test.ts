import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  resolveServiceEndpoints,
  type ServiceEndpointContext,
  toVirtualAddresses,
} from '../../../src/network/endpoints/service-endpoints.ts'
import {
  catalogHost,
  catalogReplica,
  shopListing,
  withReplica,
} from '../../cluster/catalog/listings.ts'

const resolve = (listing = shopListing(), context: Partial<ServiceEndpointContext> = {}) =>
  resolveServiceEndpoints(listing, {
    dependencies: [],
    roles: new Set(),
    hasLocalHost: false,
    known: {},
    ...context,
  })

const routes = (...args: Parameters<typeof resolve>) =>
  resolve(...args).map(({ names, backends }) => `${names} > ${backends.map(({ ip }) => ip)}`)

test('an exported service and its replicas lead to their hosts, and an isolated one nowhere', () => {
  assert.deepEqual(routes(shopListing(), { dependencies: ['web', 'db'] }), [
    'web.shop.serf,web > 192.168.0.1,192.168.0.2',
    '1.web.shop.serf > 192.168.0.1',
    '2.web.shop.serf > 192.168.0.2',
  ])
})

test('the name of a service leaves out replicas that are not ready, and hosts that are lost', () => {
  assert.equal(
    routes(withReplica(shopListing(), 'shop/web/1', { health: 'starting' }))[0],
    'web.shop.serf > 192.168.0.2',
  )
  assert.equal(
    routes(shopListing({ hosts: [catalogHost(1), catalogHost(2, { state: 'lost' })] }))[0],
    'web.shop.serf > 192.168.0.1',
  )
})

test('a role keeps its name, and so does the host of this machine', () => {
  assert.match(
    routes(shopListing(), { dependencies: ['web'], roles: new Set(['web']) })[0] ?? '',
    /^web\.shop\.serf >/,
  )
  assert.match(routes(shopListing(), { hasLocalHost: true })[0] ?? '', /^1\.web/)
})

test('a thousand replicas have distinct addresses, and keep them when more come', () => {
  const scaled = (count: number) =>
    shopListing({
      replicas: Array.from({ length: count }, (_, n) => catalogReplica(`shop/web/${count - n}`)),
    })
  const known = toVirtualAddresses(resolve(scaled(500)))
  const later = toVirtualAddresses(resolve(scaled(1_000), { known }))
  assert.equal(new Set(Object.values(later)).size, 1_001)
  assert.deepEqual({ ...later, ...known }, later)
})
