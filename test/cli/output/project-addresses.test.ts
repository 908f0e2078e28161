import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listAddressLines } from '../../../src/cli/output/project-addresses.ts'

test('up lists the routes of a project before its published ports', () => {
  const services = [{ name: 'api', open_at: [{ port: 80, at: '8080' }] }]
  const name = 'shop.example.com'
  const route = { project: 'shop', service: 'web', name, url: `https://${name}`, hosts: ['h1'] }
  assert.deepEqual(listAddressLines(services, [route], '10.0.0.4'), [
    'web  https://shop.example.com',
    'api  http://10.0.0.4:8080',
  ])
})
