import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { controlChild } from '../../src/host/control-child.ts'
import type { ChildRequest } from '../../src/runtime/children/child-control.ts'
import { RUNS_POST_START } from '../../src/spec/service/hooks.ts'

/** The replica's status is `after` once its host has had a request. */
const control = async (
  request: Partial<ChildRequest>,
  replica: object = {},
  after: object = {},
) => {
  const actions: string[] = []
  const status = () => ({ name: 'web', state: 'stopped', ...(actions.length > 0 && after) })
  const isDone = await controlChild(
    {
      hosts: async () =>
        ({ self: 'h1', replicas: [{ host: 'h1', status: status(), ...replica }] }) as never,
      controlReplicas: async (_, { action }) => void actions.push(action),
    },
    { child: 'web', action: 'start', isRunning: false, ...request },
    new AbortController().signal,
    () => 0,
  )
  return { isDone, actions }
}

describe('a request for a child of a host', () => {
  test('becomes the request of a command', async () => {
    assert.deepEqual(await control({ action: 'stop' }), { isDone: true, actions: ['shutdown'] })
    assert.deepEqual(await control({}, {}, { state: 'running' }), {
      isDone: true,
      actions: ['start'],
    })
  })

  test('fails if the replica does not start', async () => {
    const after = { state: 'backoff', last_reason: 'no such file', reason_code: 'other' }
    await assert.rejects(control({}, {}, after), /web could not start: no such file/)
  })

  test('fails if post_start fails after a restart, whatever the earlier run reports meanwhile', async () => {
    const failure = { waiting_for: [RUNS_POST_START], last_reason: 'exit 1', reason_code: 'hook' }
    const statuses = [1, 1, 2].map((at) => ({
      name: 'web',
      state: 'running',
      since: new Date(at).toISOString(),
      ...(at === 2 && failure),
    }))
    const restart = controlChild(
      {
        hosts: async () =>
          ({ self: 'h1', replicas: [{ host: 'h1', status: statuses.shift() }] }) as never,
        controlReplicas: async () => {},
      },
      { child: 'web', action: 'restart', isRunning: true, readRunStart: async () => 2 },
      new AbortController().signal,
      () => 0,
    )
    await assert.rejects(restart, /web has not started: exit 1/)
  })

  test('is left to the engine for a finished job, or without a replica on this host', async () => {
    for (const replica of [{ run: { state: 'succeeded' } }, { host: 'h2' }])
      assert.deepEqual(await control({}, replica), { isDone: false, actions: [] })
  })
})
