import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type WatchAddressOptions,
  watchAdvertiseAddress,
} from '../../../src/network/advertise/watch-address.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const TOLD = { serf_ip: '10.0.0.5', serf_port: 7946 }

/** Follows until it has moved, or until the script of what is seen is at its end. */
const follow = async (at: 'own' | 'host', options: Partial<WatchAddressOptions>) => {
  const stop = new AbortController()
  const moved: string[] = []
  await watchAdvertiseAddress({
    advertised: { ...TOLD, at },
    hostAddress: async () => TOLD.serf_ip,
    log: recordingLogger(),
    everyMs: 1,
    waitMs: () => 1,
    ...options,
    signal: stop.signal,
    ...scripted(options, stop),
    onMoved: async (now) => {
      moved.push(now)
      const isMoved = (await options.onMoved?.(now)) ?? true
      if (isMoved) stop.abort()
      return isMoved
    },
  })
  return moved
}

/** Ends after fifty looks. */
const scripted = (options: Partial<WatchAddressOptions>, stop: AbortController) => {
  let left = 50
  const count = () => {
    if (--left === 0) stop.abort()
  }
  return {
    localAddresses: () => {
      count()
      return options.localAddresses?.() ?? []
    },
    answers: async (address: string) => {
      count()
      return options.answers?.(address) ?? true
    },
  }
}

describe('the address that a node tells', () => {
  test('of its own is left when it is gone and another one is there, at the second look', async () => {
    const seen = [[TOLD.serf_ip], [], ['10.0.0.6'], [TOLD.serf_ip], ['10.0.0.7'], ['10.0.0.7']]
    assert.deepEqual(await follow('own', { localAddresses: () => seen.shift() ?? [] }), [
      '10.0.0.6',
    ])
    const stable = await follow('own', { localAddresses: () => ['10.0.0.9', TOLD.serf_ip] })
    assert.deepEqual(stable, [])
  })

  test('of its own is kept while there is none at all', async () => {
    assert.deepEqual(await follow('own', { localAddresses: () => [] }), [])
  })

  test('of the host is asked for only when nobody answers there twice in a row', async () => {
    let asked = 0
    const hostAddress = async () => {
      asked++
      return '10.0.0.6'
    }
    const flaky = [true, false, true, false, true]
    const answers = async () => flaky.shift() ?? true
    assert.deepEqual(await follow('host', { answers, hostAddress }), [])
    assert.equal(asked, 0)
    assert.deepEqual(await follow('host', { answers: async () => false, hostAddress }), [
      '10.0.0.6',
    ])
    assert.equal(asked, 1)
  })

  test('of the host is kept, and not asked for again and again, when it is the same', async () => {
    let asked = 0
    const hostAddress = async () => {
      asked++
      return TOLD.serf_ip
    }
    assert.deepEqual(await follow('host', { answers: async () => false, hostAddress }), [])
    assert.equal(asked, 1)
  })

  test('is left only after more and more time when nothing comes of it, and said once', async () => {
    const waits: number[] = []
    const log = recordingLogger()
    const moved = await follow('own', {
      // As where the engine names one address and the interface has another.
      localAddresses: () => ['10.0.0.9'],
      onMoved: async () => {
        if (waits.length > 2) throw new Error('the engine is busy')
        return false
      },
      waitMs: (failures) => {
        waits.push(failures)
        return 1
      },
      log,
    })
    assert.deepEqual(waits.slice(0, 5), [0, 1, 2, 3, 4])
    assert.equal(moved.length, waits.length)
    assert.deepEqual(
      log.lines.map(({ message }) => message),
      ['could not advertise the new address yet, trying again'],
    )
  })

  test('of the host is kept when the engine cannot be asked', async () => {
    const hostAddress = () => Promise.reject(new Error('no engine'))
    assert.deepEqual(await follow('host', { answers: async () => false, hostAddress }), [])
  })
})
