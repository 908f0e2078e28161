import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { desiredNetworks } from '../../../src/runtime/networks/desired-networks.ts'
import { explainCreate } from '../../../src/runtime/networks/network-keeper.ts'
import { assignment, created } from './fixtures.ts'

test('a subnet that Docker holds is blamed on a listed network, or else on one that it has lost', () => {
  const desired = desiredNetworks({ shop: { services: { web: assignment() } } })[0]!
  const message = 'conflicts with network de19a27 (br-de19a27): networks have overlapping IPv4'
  const error = new DockerError('denied', message, { facts: { status: 403 } })
  const explain = (networks: ReturnType<typeof created>[]) =>
    explainCreate(error, desired, { networks, containers: [] })
  assert.match(
    explain([{ ...created(desired), Name: 'old' }]),
    /the network old has these addresses/,
  )
  assert.match(explain([]), /a network that it does not list.*subnet_pool/)
})
