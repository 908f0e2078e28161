import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import { findStoppingEndpoints } from '../../../src/runtime/networks/replica-addresses.ts'
import { assignment } from './fixtures.ts'

const container = (id: string, Running = true) =>
  ({
    Config: { Labels: { [LABEL.replica]: id, [LABEL.addresses]: 'shop_default=10.1.0.9' } },
    State: { Running },
    NetworkSettings: { Networks: { shop_default: {} } },
  }) as never

test('a container that is being removed keeps its address until it exits, without traffic', () => {
  const containers = [
    container('shop/web/1'),
    container('shop/web/2'),
    container('shop/web/3', false),
    container('blog/web/1'),
  ]
  const replicas = [{ id: 'shop/web/1' } as never]
  assert.deepEqual(
    findStoppingEndpoints(containers, replicas, { shop: { services: { web: assignment() } } }),
    [
      {
        id: 'shop/web/2',
        service: 'shop/web',
        names: [],
        state: 'reserved',
        addresses: { shop_default: { ipv4: '10.1.0.9' } },
      },
    ],
  )
})
