import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { rejoin } from '../../../src/cluster/join/rejoin.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const ADVERTISED = { serf_ip: '10.0.0.1', serf_port: 7946 }

/** Runs `rejoin` for a node whose address resolves to `now`. `fails` names a step that throws. */
const runRejoin = async (
  now: Partial<typeof ADVERTISED> | Error,
  { fails, hasProblem = false }: { fails?: string; hasProblem?: boolean } = {},
) => {
  const steps: string[] = []
  const saved: { id: string; serf_ip: string }[] = []
  const step = async (name: string): Promise<void> => {
    steps.push(name)
    if (name === fails) throw new Error('the disk is full')
  }
  const log = recordingLogger()
  const moved = await rejoin({
    name: 'web',
    advertised: ADVERTISED,
    hasProblem,
    resolveAddress: async () => {
      steps.push('reach')
      if (now instanceof Error) throw now
      return { ...ADVERTISED, ...now }
    },
    stopSerf: () => step('stop'),
    save: async (next) => {
      await step('save')
      saved.push(next)
    },
    restart: () => void steps.push('restart'),
    log,
  }).catch(() => 'failed')
  return {
    moved,
    steps,
    saved: saved[0],
    errors: log.lines.filter(({ level }) => level === 'error'),
  }
}

describe('a node whose address has changed', () => {
  test('leaves, and rejoins at the new address under a new member name', async () => {
    const { moved, steps, saved } = await runRejoin({ serf_ip: '10.0.0.2' })
    assert.equal(moved, true)
    assert.deepEqual(steps, ['reach', 'stop', 'save', 'restart'])
    assert.equal(saved?.serf_ip, '10.0.0.2')
    assert.match(saved.id, /^web\.[0-9a-f]{6}$/)
  })

  test('does not leave before it is reachable there, or if the address is the same', async () => {
    const failed = await runRejoin(new Error('the engine is busy'))
    assert.deepEqual([failed.moved, failed.steps], ['failed', ['reach']])
    const same = await runRejoin({})
    assert.deepEqual([same.moved, same.steps], [false, ['reach']])
  })

  test('always restarts once it has begun to leave', async () => {
    for (const fails of ['stop', 'save']) {
      const { steps, saved, errors } = await runRejoin({ serf_port: 7948 }, { fails })
      assert.equal(steps.at(-1), 'restart', fails)
      assert.deepEqual([saved, errors.length], [undefined, 1], fails)
    }
  })

  test('rejoins at the same address if it has only now become reachable there', async () => {
    const { steps, saved } = await runRejoin({}, { hasProblem: true })
    assert.equal(steps.at(-1), 'restart')
    assert.equal(saved?.serf_ip, ADVERTISED.serf_ip)
  })
})
