// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { openCrowd } from '../../bench/kit/crowd.ts'
import { runScenarios } from '../../bench/kit/run-scenarios.ts'
import type { Scenario } from '../../bench/kit/scenario.ts'
import { noLab } from '../support/lab/requirements.ts'

/** Measures three nodes and three bare Serf agents. */
const three: Scenario = {
  name: 'three',
  title: 'a small crowd',
  run: async (context) => {
    const crowd = await openCrowd(context, 3)
    const took: number[] = []
    for (const kind of ['serf', 'node'] as const) {
      const { upS, convergedS = -1, missing } = await crowd.measure(kind, 120_000)
      assert.deepEqual(missing, [])
      took.push(upS, convergedS)
    }
    return [{ name: 'three', measured: 'from x until y', unit: 's', samples: took }]
  },
}

describe('a crowd of members without Docker', { skip: noLab() }, () => {
  test('converges with nodes and with bare Serf agents, and leaves nothing behind', async () => {
    const [result] = await runScenarios([three], {
      socketPath: '/var/run/docker.sock',
      quick: true,
      step: (_, work) => work(() => {}),
      signal: new AbortController().signal,
    })
    assert.equal(result?.failed, undefined)
    const samples = result?.figures[0]?.samples ?? []
    assert.equal(samples.length, 4)
    for (const took of samples) assert.ok(took >= 0, `${samples}`)
    assert.equal(readFileSync('/proc/mounts', 'utf8').includes('bench-three'), false)
  })
})
