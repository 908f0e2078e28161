import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { HookRecord } from '../../../src/runtime/hooks/hook-journal.ts'
import { toHookLabel } from '../../../src/runtime/hooks/hook-label.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import type { Task } from '../../../src/runtime/reconciler/task.ts'
import { container } from '../fixtures.ts'
import { child, formatPlan, reconcileInput } from '../reconcile-input.ts'

const hooks = { pre_start: [{ command: ['migrate'] }], post_start: [{ command: ['warm-up'] }] }
const CREATED = { status: 'created', startedAt: 0 } as const
const EXITED = { status: 'exited', startedAt: 5 } as const
const DONE = { next: 1, isDone: true }

const planFor = (
  observed: Partial<ObservedContainer>,
  preStart: Task['preStart'],
  hookRecord?: HookRecord,
): string => {
  const containers = [container('a', { ...observed, labels: toHookLabel(hooks) })]
  const tracked = { ...child('a', { containers, task: { preStart } }), hookRecord }
  return formatPlan(reconcileInput([tracked])).join()
}

describe('a task with hooks', () => {
  const run = { hooks: hooks.pre_start, role: 'run' } as const
  const wait = { ...run, role: 'wait' } as const
  const skip = { ...run, role: 'skip' } as const
  const cases: [string, Parameters<typeof planFor>, string][] = [
    ['runs pre_start before its first start', [CREATED, run], 'starting (pre_start)'],
    ['starts when pre_start is done', [CREATED, run, { pre_start: DONE }], 'starting start'],
    ['does not run it before a restart', [EXITED, run], 'starting start'],
    ['runs it again after a stop', [EXITED, run, { hasEnded: true }], 'starting (pre_start)'],
    [
      'waits for the replica that runs it',
      [CREATED, wait],
      'waiting (pre_start of another replica)',
    ],
    ['does not wait for that before a restart', [EXITED, wait], 'starting start'],
    [
      'finishes what it has begun',
      [CREATED, wait, { pre_start: { next: 0 } }],
      'starting (pre_start)',
    ],
    ['skips a shared hook that has run', [CREATED, skip], 'starting start'],
    [
      'never skips a hook with per_replica',
      [CREATED, { ...skip, hooks: [{ per_replica: true }] }],
      'starting (pre_start)',
    ],
    [
      'of an old version never starts without it',
      [CREATED, undefined],
      'waiting (its replacement)',
    ],
    ['shows that post_start is running', [{}, run], 'running (post_start)'],
    ['is simply running after that', [{}, run, { post_start: DONE }], 'running'],
  ]
  for (const [title, input, expected] of cases) {
    test(title, () => assert.equal(planFor(...input), `a ${expected}`))
  }
})
