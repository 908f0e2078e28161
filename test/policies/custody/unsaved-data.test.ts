import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listVolumeSets } from '../../../src/policies/custody/archives/volume-sets.ts'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { simulateCustody, withData } from './simulated-custody.ts'

const listUnsaved = (view: ClusterView) =>
  listVolumeSets(view)
    .unsaved?.map(({ service, name, owner }) => [service, name, owner].join(' ').trim())
    .sort()
const mounting = (Binds: string[], changes: object = {}, placement: object = {}) =>
  withData([], { host: { Binds }, ...changes }, { has_folder: true, ...placement })

test('the sets give a name to each omission that holds data, and to no other', async () => {
  const idle = ['/var/run/docker.sock:/s', '/srv/app.sock:/t', '/dev/bus:/b', '/etc/localtime:/l']
  const paths = [{ source: '/srv/shop/uploads', path: './uploads', hosts: ['h1'] }]
  const sim = await simulateCustody({
    web: mounting(['/srv/shop/uploads:/u', '/var/log:/log', '/srv/ro:/ro:ro', ...idle], {
      paths,
    }),
    proxy: mounting(idle, {}, { is_global: true }),
    shipper: mounting(['/srv/state:/s'], {}, { is_global: true }),
    agent: withData([], {}, { is_global: true }),
    db: withData([], { members: { volumes: ['rows'] } }),
    voter: withData([], { members: { volumes: [] } }),
    idle: withData(['unborn'], { replicas: 0, container_name: 'lender' }),
    tool: withData([], { host: { VolumesFrom: ['shop-web-1:ro', 'lender', 'outside'] } }),
  })
  assert.deepEqual(listUnsaved(sim.host('h1').view!), [
    'shop/agent shop/agent',
    'shop/db shop/db',
    'shop/shipper /srv/state',
    'shop/tool outside',
    'shop/tool shop/idle shop/idle',
    'shop/tool shop/web shop/web',
    'shop/web ./uploads',
    'shop/web /var/log',
  ])
})

test('the sets know after down which services wrote to a folder, also if an update had added it', async () => {
  const first = { db: withData(), web: mounting(['/srv/a:/a']), late: withData(['logs']) }
  const sim = await simulateCustody(first)
  const late = mounting(['/srv/b:/b'], { version: 'bbbbbbbb' }, { volumes: ['logs'] })
  sim.up('h1', { ...first, late })
  await sim.run(10_000)
  sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
  await sim.run(5_000)
  assert.deepEqual(listUnsaved(sim.host('h1').view!), ['shop/late shop/late', 'shop/web shop/web'])
})
