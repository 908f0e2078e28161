import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  diffSnapshots,
  type ProjectSnapshot,
} from '../../../src/operations/changes/diff-snapshots.ts'

const snapshot = (container = {}, service = {}): ProjectSnapshot => ({
  engines: [
    {
      hostId: 'h2',
      networks: ['net'],
      volumes: ['data'],
      containers: [
        {
          replica: '1',
          service: 'web',
          name: 'web-1',
          id: 'a',
          isRunning: true,
          startedAt: '1',
          ...container,
        },
      ],
    },
  ],
  services: [{ name: 'web', version: '1', wanted: 1, ...service }],
})

const diff = (before: ProjectSnapshot, after: ProjectSnapshot, deployed = ['web']): string =>
  diffSnapshots(before, after, { deployed, configured: [] })
    .map(({ action, name }) => `${action} ${name}`)
    .join()

describe('the changes of a command', () => {
  test('include a container that has run again and ended', () => {
    assert.equal(
      diff(snapshot({ isRunning: false }), snapshot({ isRunning: false, startedAt: '2' })),
      'start web-1',
    )
  })

  test('leave out a host that has answered only once, but not a new version for it', () => {
    const silent = { ...snapshot(), engines: [] }
    assert.equal(diff(snapshot(), silent), '')
    assert.equal(diff(silent, snapshot()), '')
    assert.equal(diff(silent, snapshot({}, { version: '2' })), 'recreate web')
  })

  test('leave out the runs of a scheduled job', () => {
    const job = { schedule: '* * * * *' }
    assert.equal(diff(snapshot({}, job), snapshot({ id: 'b' }, job)), '')
  })

  test('leave out a service that was not deployed', () => {
    assert.equal(diff(snapshot(), snapshot({ startedAt: '2' })), 'restart web-1')
    assert.equal(diff(snapshot(), snapshot({ startedAt: '2' }), []), '')
  })
})
