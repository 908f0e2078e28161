import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import { INGRESS_PROJECT } from '../../src/spec/ingress/system-project.ts'
import { createShop } from './shop-fixture.ts'

test('the dashboard offers no scale or rollback of the system project', () => {
  const { members, hosts, db } = createShop()
  const previous = { image: 'db', version: 'bbbbbbbb', in_place: false, differs: [] }
  const services = ['shop', INGRESS_PROJECT].map((project) => ({ ...db, project, previous }))
  const { items } = buildModel({ ...emptyClusterData(), self: 'h1.1', members, hosts, services }, 0)
  assert.deepEqual(
    services.map(({ project }) => items.get(`service/${project}/db`)?.verbs),
    [['restart', 'scale', 'rollback'], ['restart']],
  )
})
