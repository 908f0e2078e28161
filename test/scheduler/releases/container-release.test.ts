import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findContainerRelease } from '../../../src/scheduler/releases/container-release.ts'

test('a container keeps its release when a rollback brings its version back', () => {
  const releases = ['a', 'b', 'a'].map((version, index) => ({
    version,
    number: index + 1,
    at: index * 60_000,
  }))
  const state = {
    histories: new Map([['shop/web', { releases }]]),
    runLogs: new Map(),
  } as never
  const releaseAt = (createdAt: number) =>
    findContainerRelease(state, { host: 'h1', key: 'shop/web/1', specHash: 'a', createdAt }).release
  assert.deepEqual([releaseAt(500), releaseAt(120_500)], [1, 3])
})
