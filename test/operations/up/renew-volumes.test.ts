import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertPathsAreLocal } from '../../../src/operations/up/guards/renew-volumes.ts'
import { DEFAULT_PLACEMENT } from '../../../src/spec/service/service-spec.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'

test("up -V refuses to move a service away from another host's folder", () => {
  const pinned = spec({ placement: { ...DEFAULT_PLACEMENT, of_home: ['path /srv/rows'] } })
  const check = (self: string, db = pinned) =>
    assertPathsAreLocal('shop', ['db'], { db }, {
      self,
      hosts: [
        { id: 'a', name: 'h1' },
        { id: 'b', name: 'h2' },
      ],
      replicas: [{ project: 'shop', service: 'db', host: 'b' }],
    } as never)
  assert.throws(() => check('a'), /db: it uses the path \/srv\/rows of h2/)
  check('b')
  check('a', spec())
})
