import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inheritAnonymousVolumes } from '../../../src/cli/deploy/inherit.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { ANONYMOUS, inspected, volume } from '../../runtime/fixtures.ts'

const SHARED = 'e'.repeat(64)
const mounts = [volume(ANONYMOUS, '/data'), volume(SHARED, '/serfnode'), volume('named', '/named')]

test('a node in the place of another one has its anonymous volumes, and so has the next', () => {
  const wanted = { volumes: ['/data', 'named:/named'], labels: ['mine'] }
  const first = inheritAnonymousVolumes(wanted, inspected({ Mounts: mounts }))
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
  assert.deepEqual(inheritAnonymousVolumes(wanted, second), first)
})

test('a node keeps what it is given in the place of such a volume', () => {
  const wanted = { volumes: ['other:/data'], labels: [] }
  assert.equal(inheritAnonymousVolumes(wanted, inspected({ Mounts: mounts })), wanted)
})
