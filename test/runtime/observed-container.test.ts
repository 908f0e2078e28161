import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toObservedContainer } from '../../src/runtime/observed-container.ts'

const healthOf = (Status: string) =>
  toObservedContainer({
    Name: '/db',
    Created: '',
    Config: { Labels: {} },
    HostConfig: {},
    Mounts: [],
    State: { Status: 'running', StartedAt: '', FinishedAt: '', Health: { Status, Log: null } },
  } as never).health?.status

test('a container without a health check has no health, also as Podman 4 reports it', () => {
  assert.deepEqual(['none', '', 'starting'].map(healthOf), [undefined, undefined, 'starting'])
})
