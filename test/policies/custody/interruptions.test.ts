import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type CustodySimulation,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'
import { copyNow, stopContainer } from './user-acts.ts'

const MINUTE = 60_000

const movingUntil = async (phase: string) => {
  const sim = await simulateCustody({ db: withData() })
  sim.move('h1', 'h2')
  await sim.until(() => sim.lastMove()?.phase === phase)
  // In `stopping`, until the last pass has begun.
  if (phase === 'stopping') await sim.until(() => sim.where('db').length === 0)
  await sim.run(phase === 'checking' ? 100 : 400)
  return sim
}

describe('a move', () => {
  for (const phase of ['checking', 'copying', 'stopping']) {
    test(`resumes after a reset connection when it is ${phase}`, async () => {
      const sim = await movingUntil(phase)
      sim.inject('reset of connections', 'h2')
      await sim.until(() => /resuming: connection reset/.test(sim.lastMove()?.error ?? ''))
      assert.deepEqual([await sim.settle(), sim.lastMove()?.error], ['h2', undefined])
    })

    for (const fault of ['partition', 'power cut'] as const)
      test(`serves on the old host through a ${fault} of the new one when it is ${phase}, and resumes`, async () => {
        const sim = await movingUntil(phase)
        const end = sim.inject(fault, 'h2')
        await sim.run(MINUTE)
        assert.deepEqual(sim.where('db'), ['h1'])
        end()
        assert.equal(await sim.settle(), 'h2')
      })
  }

  test('is undone if the new host stays away', async () => {
    const sim = await movingUntil('copying')
    const end = sim.inject('power cut', 'h2')
    await sim.until(() => sim.lastMove()?.phase === 'failed', 4 * MINUTE)
    assert.match(sim.lastMove()!.error!, /gave up waiting for h2/)
    end()
    assert.deepEqual([await sim.settle(), sim.having('incoming')], ['h1', []])
  })

  test('is undone if every connection is reset', async () => {
    const sim = await movingUntil('copying')
    sim.disk('h2').resetsUntil = Number.POSITIVE_INFINITY
    await sim.until(() => sim.lastMove()?.phase === 'failed', 4 * MINUTE)
    assert.match(sim.lastMove()!.error!, /interrupted 10 times: connection reset/)
  })

  test('is not repeated on a full disk', async () => {
    const sim = await movingUntil('copying')
    sim.inject('full disk', 'h2')
    await sim.until(() => sim.lastMove()?.phase === 'failed', 1_000)
  })

  test('can be cancelled while it waits for the new host', async () => {
    const sim = await movingUntil('copying')
    sim.inject('power cut', 'h2')
    await sim.run(30_000)
    sim.ask('h1', (custodian) => custodian.cancel(sim.lastMove()!.id))
    await sim.until(() => /cancelled/.test(sim.lastMove()?.error ?? ''), 1_000)
  })

  test('does not resume over a copy that was promoted meanwhile', async () => {
    const sim = await simulateCustody({ db: withStandby({ host: 'h3' }) })
    sim.move('h1', 'h2')
    await sim.until(() => sim.lastMove()?.phase === 'copying')
    const heal = sim.inject('partition', 'h1')
    await sim.run(15_000)
    void sim.promote('h3')
    await sim.until(() => sim.where('db').includes('h3'))
    heal()
    assert.deepEqual([await sim.settle(), sim.lastMove()?.phase], ['h3', 'failed'])
  })
})

test('a copy on request outlasts a reset connection', async () => {
  const sim = await simulateCustody({ db: withStandby() })
  sim.inject('reset of connections', 'h2')
  assert.equal(await copyNow(sim), undefined)
})

describe('the hook after', () => {
  const hook = { service: 'db', before: ['lock'], after: ['unlock'] }
  const hooked = () => simulateCustody({ db: withStandby({ consistency: 'hook', hook }) })

  for (const fault of ['power cut', 'restart of the agent'] as const)
    test(`runs after a ${fault} that follows before, even if no copy can be made`, async () => {
      const sim = await hooked()
      await sim.until(() => sim.disk('h1').isLocked)
      sim.inject('full disk', 'h2')
      sim.inject(fault, 'h1')()
      await sim.until(() => !sim.disk('h1').isLocked)
      await sim.until(() => sim.record('h1').owedHooks?.length === 0)
    })
})

describe('a pause that is too long', () => {
  const overrunning = async () => {
    const sim = await simulateCustody({ db: withStandby() })
    Object.assign(sim.disk('h1'), { pauseMs: 40_000, pauses: [] })
    await sim.until(() => sim.record('h1').standbys[0]?.overrun)
    return sim
  }
  const untilCopied = (sim: CustodySimulation) => {
    const takenAt = () => sim.record('h1').standbys[0]?.copy?.takenAt
    const before = takenAt()
    return sim.until(() => takenAt() !== before, 15_000)
  }

  test('is repeated after ten times as long, and then less often, also after a restart', async () => {
    const sim = await overrunning()
    await sim.run(6_000)
    sim.inject('restart of the agent', 'h1')
    await sim.run(16 * MINUTE)
    const { pauses } = sim.disk('h1')
    assert.deepEqual(
      pauses.map((at) => Math.round((at - pauses[0]!) / MINUTE)),
      [0, 5, 15],
    )
    assert.match(sim.record('h1').standbys[0]!.error!, /max_pause/)
  })

  test('is tried again at once with a higher limit', async () => {
    const sim = await overrunning()
    sim.up('h1', { db: withStandby({ max_pause: MINUTE }) })
    await untilCopied(sim)
    assert.equal(sim.record('h1').standbys[0]?.overrun, undefined)
  })

  test('does not delay the last copy after a stop', async () => {
    const sim = await overrunning()
    await stopContainer(sim)
    await untilCopied(sim)
  })
})
