import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inheritAnonymousVolumes } from '../../../src/operations/replace-node/inherit.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { ANONYMOUS, inspected, volume } from '../../runtime/fixtures.ts'

const SHARED = 'e'.repeat(64)
const mounts = [volume(ANONYMOUS, '/data'), volume(SHARED, '/serfnode'), volume('named', '/named')]

test('a node inherits the anonymous volumes of its predecessor and passes them on', () => {
  const desired = { volumes: ['/data', 'named:/named'], labels: ['mine'] }
  const first = inheritAnonymousVolumes(desired, inspected({ Mounts: mounts }))
  assert.deepEqual(first, {
    volumes: ['named:/named', `${ANONYMOUS}:/data`],
    labels: ['mine', `${LABEL.inherited}=${ANONYMOUS}`],
  })
  const { Config, HostConfig } = inspected()
  const second = inspected({
    Mounts: mounts,
    Config: { ...Config, Labels: { [LABEL.inherited]: ANONYMOUS } },
    HostConfig: { ...HostConfig, Binds: first.volumes },
  })
  assert.deepEqual(inheritAnonymousVolumes(desired, second), first)
})

test('an explicit mount takes precedence over an inherited volume', () => {
  const desired = { volumes: ['other:/data'], labels: [] }
  assert.equal(inheritAnonymousVolumes(desired, inspected({ Mounts: mounts })), desired)
})
