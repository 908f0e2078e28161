import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type WatchAddressOptions,
  watchAdvertiseAddress,
} from '../../../src/network/advertise/watch-address.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const ADVERTISED = { serf_ip: '10.0.0.5', serf_port: 7946 }

/** Watches until the address moves or the script ends, and returns the reported addresses. */
const watch = async (at: 'own' | 'host', options: Partial<WatchAddressOptions>) => {
  const stop = new AbortController()
  const moved: string[] = []
  await watchAdvertiseAddress({
    advertised: { ...ADVERTISED, at },
    hostAddress: async () => ADVERTISED.serf_ip,
    log: recordingLogger(),
    everyMs: 1,
    waitMs: () => 1,
    ...options,
    signal: stop.signal,
    ...scripted(options, stop),
    onMoved: async (address) => {
      moved.push(address)
      const isMoved = (await options.onMoved?.(address)) ?? true
      if (isMoved) stop.abort()
      return isMoved
    },
  })
  return moved
}

/** Aborts after fifty checks. */
const scripted = (options: Partial<WatchAddressOptions>, stop: AbortController) => {
  let remaining = 50
  const count = () => {
    if (--remaining === 0) stop.abort()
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

describe('watching the advertised address', () => {
  test('reports a move when the container has another address at the second miss', async () => {
    const script = [
      [ADVERTISED.serf_ip],
      [],
      ['10.0.0.6'],
      [ADVERTISED.serf_ip],
      ['10.0.0.7'],
      ['10.0.0.7'],
    ]
    assert.deepEqual(await watch('own', { localAddresses: () => script.shift() ?? [] }), [
      '10.0.0.6',
    ])
    const stable = await watch('own', { localAddresses: () => ['10.0.0.9', ADVERTISED.serf_ip] })
    assert.deepEqual(stable, [])
  })

  test('reports nothing while the container has no address at all', async () => {
    assert.deepEqual(await watch('own', { localAddresses: () => [] }), [])
  })

  test('probes the host only after two failed connections in a row', async () => {
    let probes = 0
    const hostAddress = async () => {
      probes++
      return '10.0.0.6'
    }
    const flaky = [true, false, true, false, true]
    const answers = async () => flaky.shift() ?? true
    assert.deepEqual(await watch('host', { answers, hostAddress }), [])
    assert.equal(probes, 0)
    assert.deepEqual(await watch('host', { answers: async () => false, hostAddress }), ['10.0.0.6'])
    assert.equal(probes, 1)
  })

  test('does not probe the host repeatedly when its address is unchanged', async () => {
    let probes = 0
    const hostAddress = async () => {
      probes++
      return ADVERTISED.serf_ip
    }
    assert.deepEqual(await watch('host', { answers: async () => false, hostAddress }), [])
    assert.equal(probes, 1)
  })

  test('behind a firewall probes the host once, and again only when other nodes fall silent', async () => {
    const probedAt: number[] = []
    let time = 0
    await watch('host', {
      now: () => time,
      answers: async () => {
        time += 4_000
        return false
      },
      received: () => Math.min(time, 120_000),
      hostAddress: async () => {
        probedAt.push(time)
        return ADVERTISED.serf_ip
      },
    })
    assert.equal(probedAt.filter((at) => at <= 120_000).length, 1)
    assert.ok(probedAt[1]! < 150_000, `${probedAt}`)
  })

  test('looks again at an address that works from here, if other nodes do not reach it', async () => {
    assert.deepEqual(await watch('host', { isUnreached: () => true }), [ADVERTISED.serf_ip])
  })

  test('backs off while a move has no effect, and logs the failure once', async () => {
    const waits: number[] = []
    const log = recordingLogger()
    const moved = await watch('own', {
      // As when the engine reports one address and the interface has another.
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

  test('keeps the host address when the engine is unavailable', async () => {
    const hostAddress = () => Promise.reject(new Error('no engine'))
    assert.deepEqual(await watch('host', { answers: async () => false, hostAddress }), [])
  })
})
