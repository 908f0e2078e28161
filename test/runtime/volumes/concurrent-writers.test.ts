import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { MountPoint } from '../../../src/drivers/docker/container-types.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import {
  concurrentWriterWarnings,
  findOtherWriters,
} from '../../../src/runtime/volumes/concurrent-writers.ts'
import { summary } from '../fake-engine.ts'
import { bind, inspected, NODE_ID, volume } from '../fixtures.ts'

const DATA = '/var/lib/mysql'
const NOW = Date.parse('2026-01-01T01:00:00Z')

/** What a child with `mine` is told when a container with `labels` has `theirs`. */
const told = (
  mine: MountPoint,
  theirs: MountPoint,
  labels: Record<string, string> = { [LABEL.child]: 'db', [LABEL.owner]: 'x', [LABEL.node]: 'b' },
  ageS = 3600,
): string[] => {
  const other = summary(
    inspected({
      Name: '/db_app_b',
      Mounts: [theirs],
      Config: { Image: 'db', Env: [], ExposedPorts: {}, Labels: labels },
    }),
  )
  const child = inspected({
    Mounts: [mine],
    Config: { Image: 'db', Env: [], ExposedPorts: {}, Labels: {}, Volumes: { [DATA]: {} } },
  })
  const running = [{ ...other, Created: NOW / 1000 - ageS }]
  return concurrentWriterWarnings(child, findOtherWriters(running, NODE_ID, NOW))
}

describe('a child whose data another container may write to', () => {
  const data = volume('data', DATA)

  test('says what it shares, and with whom', () => {
    const warning = `shares volume data at ${DATA} with db_app_b of node b, and both may write to it`
    assert.deepEqual(told(data, volume('data', '/elsewhere')), [warning])
    assert.match(told(data, data, {})[0] ?? '', /with db_app_b, and/)
  })

  test('also when it is a folder of the host in the place of a volume', () => {
    assert.match(
      told(bind('/srv/db', DATA), bind('/srv/db', DATA))[0] ?? '',
      /^shares \/srv\/db at/,
    )
    assert.deepEqual(told(bind('/etc/ssl', '/etc/ssl'), bind('/etc/ssl', '/etc/ssl')), [])
  })

  test('says nothing when one of them only reads', () => {
    assert.deepEqual(told(volume('data', DATA, false), data), [])
    assert.deepEqual(told(data, volume('data', DATA, false)), [])
  })

  test('says nothing of siblings, of nodes, of other data, and of what is there for a moment', () => {
    assert.deepEqual(told(data, data, { [LABEL.child]: 'db', [LABEL.owner]: NODE_ID }), [])
    assert.deepEqual(told(data, data, { [LABEL.image]: '1' }), [])
    assert.deepEqual(told(data, volume('other', DATA)), [])
    assert.deepEqual(told(data, data, {}, 10), [])
  })
})
