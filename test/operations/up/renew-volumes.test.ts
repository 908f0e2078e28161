import assert from 'node:assert/strict'
import { test } from 'node:test'
import { refuseImpossibleRenewal } from '../../../src/operations/up/renew-volumes.ts'
import { DEFAULT_PLACEMENT } from '../../../src/spec/service/service-spec.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { firstRefusal } from './verdicts.ts'

/** `db` runs on h2. */
const renew = ({ self = 'a', db = spec(), state = 'up', removed = ['db'] }) =>
  firstRefusal(
    refuseImpossibleRenewal({
      project: { name: 'shop' },
      specs: { db },
      renewal: { services: ['db'], removed },
      cluster: {
        self,
        hosts: [
          { id: 'a', name: 'h1', state: 'up' },
          { id: 'b', name: 'h2', state },
        ],
        replicas: [{ project: 'shop', service: 'db', host: 'b' }],
      } as never,
    }),
  )

test("up -V refuses to move a service away from another host's folder", () => {
  const db = spec({ placement: { ...DEFAULT_PLACEMENT, of_home: ['path /srv/rows'] } })
  assert.match(renew({ db }), /db: it uses the path \/srv\/rows of h2/)
  assert.deepEqual([renew({ db, self: 'b' }), renew({ db, removed: [] }), renew({})], ['', '', ''])
})

test('up -V refuses while the host of a replica cannot be asked', () => {
  assert.match(renew({ state: 'gone', removed: [] }), /cannot renew the volumes on h2/)
})
