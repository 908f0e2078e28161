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

/** The warnings of a child that mounts `mine` while a container with `labels` mounts `theirs`. */
const warningsFor = (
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

  test('gets a warning that names the volume and the container', () => {
    const warning = `shares volume data at ${DATA} with db_app_b of node b, and both may write to it`
    assert.deepEqual(warningsFor(data, volume('data', '/elsewhere')), [warning])
    assert.match(warningsFor(data, data, {})[0] ?? '', /with db_app_b, and/)
  })

  test('gets it for a bind mount only where the image declares a volume', () => {
    assert.match(
      warningsFor(bind('/srv/db', DATA), bind('/srv/db', DATA))[0] ?? '',
      /^shares \/srv\/db at/,
    )
    assert.deepEqual(warningsFor(bind('/etc/ssl', '/etc/ssl'), bind('/etc/ssl', '/etc/ssl')), [])
  })

  test('gets no warning if either mount is read-only', () => {
    assert.deepEqual(warningsFor(volume('data', DATA, false), data), [])
    assert.deepEqual(warningsFor(data, volume('data', DATA, false)), [])
  })

  test('gets no warning about siblings, nodes, other volumes or short-lived containers', () => {
    assert.deepEqual(warningsFor(data, data, { [LABEL.child]: 'db', [LABEL.owner]: NODE_ID }), [])
    assert.deepEqual(warningsFor(data, data, { [LABEL.image]: '1' }), [])
    assert.deepEqual(warningsFor(data, volume('other', DATA)), [])
    assert.deepEqual(warningsFor(data, data, {}, 10), [])
  })
})
