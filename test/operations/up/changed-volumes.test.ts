import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findChangedVolumes } from '../../../src/operations/up/guards/volumes.ts'

test('a volume has changed if it exists with another driver or other options than the file has', () => {
  const driver_opts = { type: 'nfs', device: ':/new' }
  const volumes = {
    same: { name: 'same', driver_opts },
    moved: { name: 'moved', driver_opts },
    absent: { name: 'absent', driver_opts },
    plain: { name: 'plain', driver: 'local' },
    plugin: { name: 'plugin', driver: 'sshfs' },
    switched: { name: 'switched', driver: 'sshfs' },
  }
  const existing = [
    { Name: 'same', Driver: 'local', Options: driver_opts },
    { Name: 'moved', Driver: 'local', Options: { type: 'nfs', device: ':/old' } },
    { Name: 'plain', Driver: 'local', Options: null },
    { Name: 'plugin', Driver: 'sshfs:latest' },
    { Name: 'switched', Driver: 'local' },
  ]
  assert.deepEqual(findChangedVolumes({ name: 'shop', services: {}, volumes }, existing), [
    'moved',
    'switched',
  ])
})

test('a volume has changed if it lacks a label of the file', () => {
  const volumes = { data: { name: 'data', labels: { backup: 'daily' } } }
  const changed = (backup: string) =>
    findChangedVolumes({ name: 'shop', services: {}, volumes }, [
      { Name: 'data', Driver: 'local', Labels: { backup, other: '' } },
    ])
  assert.deepEqual([changed('daily'), changed('never')], [[], ['data']])
})
