import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exportSets } from '../../../../src/operations/volumes/archives/export-sets.ts'
import { capabilitiesOf } from '../../../support/host-versions.ts'

const exportWith = (capabilities: string[], volumes: object[] = []) => {
  const placement = {
    self: 'h1',
    hosts: [{ id: 'h1', name: 'h1', state: 'up', capabilities }],
    volumes,
  }
  const local = { get: async () => ({ sets: [], omitted: [], members: [] }) }
  return exportSets({ placement, local } as never, ['shop/db'], { name: 'shop/db' }, {} as never)
}

test('a service without a volume gives no archive', () =>
  assert.rejects(exportWith(capabilitiesOf('current')), /no volume to export/))

test('a volume that went with a removed host fails the export', () => {
  const volume = { name: 'shop_data', host: 'h2', state: 'lost', project: 'shop', service: 'db' }
  return assert.rejects(
    exportWith(capabilitiesOf('current'), [volume]),
    /shop_data is gone from a removed host/,
  )
})
