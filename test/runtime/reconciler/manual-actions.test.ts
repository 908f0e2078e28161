import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type ManualAction,
  recordManualAction,
} from '../../../src/runtime/reconciler/manual-actions.ts'

describe('a manual action', () => {
  const after = (actions: string[], isCausedByUs = false): ManualAction | undefined => {
    const recorded = new Map<string, ManualAction>()
    for (const action of actions) {
      const [Action = '', signal = '15'] = action.split(' ')
      recordManualAction(
        recorded,
        { Action, Actor: { ID: 'c', Attributes: { signal } } },
        () => isCausedByUs,
      )
    }
    return recorded.get('c')
  }
  test('is recorded for docker stop and docker kill, until the container starts again', () => {
    assert.equal(after(['kill', 'die', 'stop']), 'stopped')
    assert.equal(after(['kill', 'die']), 'killed')
    assert.equal(after(['die']), undefined)
    assert.equal(after(['kill', 'die', 'stop', 'start']), undefined)
    assert.equal(after(['kill', 'die', 'stop', 'destroy']), undefined)
    assert.equal(after(['kill', 'die', 'stop', 'kill']), 'stopped')
  })
  test('is not recorded for a bare SIGKILL, unless that is part of a stop', () => {
    assert.equal(after(['kill 9', 'die']), undefined)
    assert.equal(after(['kill 15', 'kill 9', 'die']), 'killed')
    assert.equal(after(['kill 9', 'die', 'stop']), 'stopped')
  })
  test('is not recorded for our own stops', () =>
    assert.equal(after(['kill', 'die', 'stop'], true), undefined))
})
