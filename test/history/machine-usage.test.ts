import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { createUsageSampler } from '../../src/agent/runtime/usage-sampler.ts'
import { UsageSchema } from '../../src/api/schema/history.ts'
import { createMachineRecorder } from '../../src/history/machine-usage.ts'
import type { Logger } from '../../src/lib/log.ts'

test("a machine's CPU is a share of all its cores, over at least a second", () => {
  const record = createMachineRecorder()
  const minutesAt = (clock: number, cpuMs: number) =>
    record({ cores: 4, memory_total: 8e9, memory: 1e9, cpuMs }, clock).minutes
  assert.deepEqual([minutesAt(60_000, 5_000), minutesAt(60_005, 5_020)], [[], []])
  assert.deepEqual(minutesAt(70_000, 15_000), [{ at: 60_000, cpu: 25, memory: 1e9 }])
})

test('the sampler reads the machine without an engine', async (t) => {
  const sampler = createUsageSampler({
    engine: undefined,
    isHost: true,
    log: {} as Logger,
    signal: t.signal,
  })
  const { machine } = v.parse(UsageSchema, { usage: {}, machine: await sampler.machine() })
  assert.ok(machine?.cores && machine.memory_total && machine.disk?.total)
})
