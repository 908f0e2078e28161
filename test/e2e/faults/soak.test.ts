// @test tier=slow needs=docker alone
// Its clients never wait for an answer. Beside two other labs the app gets too little processor time, and never catches up.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { noLab } from '../../support/lab/requirements.ts'
import { selectKinds } from '../../support/soak/kinds/all.ts'
import { planSteps } from '../../support/soak/plan.ts'
import { renderReport } from '../../support/soak/report.ts'
import { soak, soakFolder } from '../../support/soak/soak.ts'

const SEED = 5358
/** Listed here, so that a new kind does not change the plan. */
const KINDS = [
  'power-cut',
  'blackout',
  'partition',
  'killed-agent',
  'migration',
  'broken-update',
  'scale',
]

describe('an app on three hosts', { skip: noLab() }, () => {
  test('keeps every invariant through three minutes of faults and user actions', async ({
    signal,
  }) => {
    const steps = planSteps(SEED, selectKinds(KINDS), KINDS.length)
    const report = await soak({ seed: SEED, minutes: 3, steps, print: console.log, signal })
    if (report.failure) {
      const timeline = await readFile(join(soakFolder(SEED), 'timeline.txt'), 'utf8')
      assert.fail(`${renderReport(report)}\n\n${timeline}\nall logs are in ${soakFolder(SEED)}`)
    }
    assert.notEqual(report.steps, 0)
    assert.notEqual(report.rows.acknowledged, 0)
  })
})
