import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { rejoin } from '../../../src/cluster/join/rejoin.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const AT = { serf_ip: '10.0.0.1', serf_port: 7946 }

/** What a node does that finds itself reached at `now`; `fails` is the step that does not work. */
const rejoined = async (
  now: Partial<typeof AT> | Error,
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
    advertised: AT,
    hasProblem,
    resolveAddress: async () => {
      steps.push('reach')
      if (now instanceof Error) throw now
      return { ...AT, ...now }
    },
    stopSerf: () => step('stop'),
    removeConfig: () => step('remove'),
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
  test('leaves, and comes back at the new one under a new name', async () => {
    const { moved, steps, saved } = await rejoined({ serf_ip: '10.0.0.2' })
    assert.equal(moved, true)
    assert.deepEqual(steps, ['reach', 'stop', 'remove', 'save', 'restart'])
    assert.equal(saved?.serf_ip, '10.0.0.2')
    assert.match(saved.id, /^web\.[0-9a-f]{6}$/)
  })

  test('does not leave before it is reached there, nor for the address that it has', async () => {
    const failed = await rejoined(new Error('the engine is busy'))
    assert.deepEqual([failed.moved, failed.steps], ['failed', ['reach']])
    const same = await rejoined({})
    assert.deepEqual([same.moved, same.steps], [false, ['reach']])
  })

  test('joins again in any case once it has left', async () => {
    for (const fails of ['stop', 'remove', 'save']) {
      const { steps, saved, errors } = await rejoined({ serf_port: 7948 }, { fails })
      assert.equal(steps.at(-1), 'restart', fails)
      assert.deepEqual([saved, errors.length], [undefined, 1], fails)
    }
  })

  test('comes back at the same one when only now it is reached from other hosts', async () => {
    const { steps, saved } = await rejoined({}, { hasProblem: true })
    assert.equal(steps.at(-1), 'restart')
    assert.equal(saved?.serf_ip, AT.serf_ip)
  })
})
