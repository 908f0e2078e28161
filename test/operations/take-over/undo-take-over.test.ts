import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { CommandError } from '../../../src/lib/command-error.ts'
import { printing } from '../../runtime/stocked-engine.ts'
import { createComposeSite, failing, NETWORK, specOf } from './compose-site.ts'

const AS_BEFORE = /Docker Compose has shop as before\n$/

test('if the replicas do not get ready, Compose has the project as before', async (t) => {
  const site = await createComposeSite(t)
  await site.compose('shop/tool/1', { Volumes: { '/data': {} }, isStopped: true })
  const before = await site.snapshot()
  const { error, output, calls } = await site.takeOver(failing())
  assert.equal(error?.message, 'web is unhealthy')
  assert.match(output, AS_BEFORE)
  await site.assertGivenBack(before)
  const restarts = calls.filter((call) => /^(start|update) shop/.test(call))
  assert.deepEqual(restarts, [
    'update shop-db-1',
    'update shop-db-1',
    'start shop-db-1',
    'start shop-web-1',
  ])
})

test('a failure loses its hint about the replicas, and any other error keeps its own', async (t) => {
  for (const [code, facts] of [
    ['failed', {}],
    ['conflict', { hint: 'see the logs' }],
  ] as const) {
    const thrown = new CommandError(code, 'web', { hint: 'see the logs' })
    const site = await createComposeSite(t)
    const { error } = await site.takeOver({ onStarted: () => Promise.reject(thrown) })
    assert.ok(error instanceof CommandError)
    assert.deepEqual([error.code, error.facts], [code, facts])
  }
})

test('an undo leaves the services that Serfnode had before', async (t) => {
  const site = await createComposeSite(t)
  site.specs['cache'] = specOf()
  await site.replica('shop/cache/1', { mounts: ['shop_cache:/data'] })
  site.deployed.add('shop/cache')
  const before = await site.snapshot()
  await site.takeOver(failing())
  await site.assertGivenBack(before)
})

test('Ctrl-C while the replicas start ends the wait for them', async (t) => {
  const site = await createComposeSite(t)
  const before = await site.snapshot()
  const { error } = await site.takeOver({
    onStarted: (signal, ctrlC) => {
      ctrlC()
      assert.ok(signal.aborted)
    },
  })
  assert.equal(error?.message, 'interrupted')
  await site.assertGivenBack(before)
})

test('Ctrl-C while the specs are on their way takes effect once the node has them', async (t) => {
  const site = await createComposeSite(t)
  const seen: boolean[] = []
  await site.takeOver({
    onWrite: (call, ctrlC) => call === 'deploy' && ctrlC(),
    onStarted: ({ aborted }) => seen.push(aborted),
  })
  assert.deepEqual(seen, [true])
})

test('after Ctrl-C no further container stops, and nothing is deployed', async (t) => {
  for (const [at, stops] of [
    ['stop shop-web-1', ['stop shop-web-1']],
    ['stop shop-db-1', ['stop shop-web-1', 'stop shop-db-1']],
  ] as const) {
    const site = await createComposeSite(t)
    const { calls } = await site.takeOver({ onWrite: (call, ctrlC) => call === at && ctrlC() })
    assert.deepEqual(
      calls.filter((call) => /^(stop|deploy)/.test(call)),
      stops,
    )
  }
})

test('an undo waits for a stop that is under way when another fails', async (t) => {
  const site = await createComposeSite(t)
  await site.compose('shop/web/2')
  const before = await site.snapshot()
  await site.takeOver({
    onWrite: async (call) => {
      if (call === 'stop shop-web-1') throw new DockerError('timeout', 'no answer')
      if (call !== 'stop shop-web-2') return
      for (let turn = 0; turn < 200; turn++) await new Promise(setImmediate)
    },
  })
  await site.assertGivenBack(before)
})

test('a container that does not start again keeps no other down, and the take-over can be repeated', async (t) => {
  const site = await createComposeSite(t)
  const before = await site.snapshot()
  const { error, output } = await site.takeOver({
    ...failing(),
    onWrite: (call) => call === 'start shop-db-1' && Promise.reject(new Error('port is taken')),
  })
  assert.equal(error?.message, 'web is unhealthy')
  assert.match(output, /could not give shop back: shop-db-1: port is taken/)
  assert.match(output, /shop may be down.*all volumes are kept.*up --take-over\n$/)
  assert.equal((await site.observe('shop-web-1')).status, 'running')
  assert.equal(site.journals().length, 1)
  await site.takeOver()
  await site.assertTakenOver(before)
})

test('a dependent starts when its dependency is healthy and has run post_start', async (t) => {
  const site = await createComposeSite(t)
  site.specs['db'] = { ...site.specs['db']!, hooks: { post_start: [{ command: ['warm-up'] }] } }
  const [db, web] = [await site.extrasOf('shop-db-1'), await site.extrasOf('shop-web-1')]
  const events: string[] = []
  const { execStream } = site.docker
  site.docker.execStream = async (id, options) => {
    if (options.cmd[0] !== 'warm-up') return execStream(id, options)
    events.push('warm-up')
    const states = ['starting', 'healthy']
    Object.defineProperty(db.State, 'Health', {
      enumerable: true,
      get: () => {
        const Status = states.shift()
        if (Status) events.push(`db ${Status}`)
        return { Status }
      },
    })
    return printing() as never
  }
  // Nothing needs it, so the undo does not wait for it.
  web.State.Health = { Status: 'starting' } as never
  const { output } = await site.takeOver({
    ...failing(),
    onWrite: (call) => call === 'start shop-web-1' && events.push(call),
  })
  assert.deepEqual(events, ['warm-up', 'db starting', 'db healthy', 'start shop-web-1'])
  assert.match(output, AS_BEFORE)
})

test('a container is connected again with its addresses, also if it has lost its endpoint', async (t) => {
  const site = await createComposeSite(t)
  const [db, web] = [await site.extrasOf('shop-db-1'), await site.extrasOf('shop-web-1')]
  await site.docker.disconnectNetwork(NETWORK, 'shop-db-1')
  await site.docker.connectNetwork(NETWORK, 'shop-db-1', {
    address: '172.17.0.5',
    aliases: ['db', 'postgres'],
    macAddress: '02:00:00:00:00:05',
  })
  const before = await site.snapshot()
  await site.takeOver({
    onStarted: () => {
      delete web.endpoints[NETWORK]
      throw new Error('unhealthy')
    },
  })
  await site.assertGivenBack(before)
  assert.equal(db.endpoints[NETWORK]?.NetworkID, site.networks.get(NETWORK)?.Id)
})

test('a network that is still there is left as it is, with its members', async (t) => {
  const site = await createComposeSite(t)
  // A container that has never started knows its network only by name.
  await site.compose('shop/tool/1', { isStopped: true })
  ;(await site.extrasOf('shop-tool-1')).endpoints[NETWORK] = { NetworkID: '' }
  const { calls, output } = await site.takeOver({
    onWrite: (call) => call === 'deploy' && Promise.reject(new Error('refused')),
  })
  assert.doesNotMatch(calls.join('\n'), /Network/)
  assert.match(output, AS_BEFORE)
})

test('an undo does not bring back the network of another project', async (t) => {
  const site = await createComposeSite(t)
  await site.takeOver({
    onStarted: () => {
      site.networks.delete('shop2_default')
      throw new Error('unhealthy')
    },
  })
  assert.deepEqual([...site.networks.keys()], [NETWORK])
})

test('a network whose subnet is taken meanwhile gets another', async (t) => {
  const site = await createComposeSite(t)
  const { IPAM, Labels } = site.networks.get(NETWORK)!
  const { output } = await site.takeOver({
    onStarted: async () => {
      await site.docker.createNetwork('other', { ipam: IPAM })
      throw new Error('unhealthy')
    },
  })
  assert.match(output, AS_BEFORE)
  assert.deepEqual(site.networks.get(NETWORK)?.Labels, Labels)
})

test('a network keeps its subnet if it is not the engine that fails', async (t) => {
  const site = await createComposeSite(t)
  const { output, calls } = await site.takeOver({
    ...failing(),
    onWrite: (call) => call.startsWith('createNetwork') && Promise.reject(new Error('a bug')),
  })
  assert.match(output, /could not give shop back: a bug/)
  assert.equal(calls.filter((call) => call.startsWith('createNetwork')).length, 1)
})

test('Ctrl-C during a pre_stop leaves its container running', async (t) => {
  const site = await createComposeSite(t)
  site.specs['db'] = { ...site.specs['db']!, hooks: { pre_stop: [{ command: ['flush'] }] } }
  let interrupt = () => {}
  const { execStream } = site.docker
  site.docker.execStream = async (id, options) => {
    if (options.cmd[0] !== 'flush') return execStream(id, options)
    interrupt()
    return printing() as never
  }
  const { calls, output } = await site.takeOver({
    onWrite: (_, ctrlC) => {
      interrupt = ctrlC
    },
  })
  assert.doesNotMatch(calls.join('\n'), /stop shop-db-1/)
  assert.match(output, AS_BEFORE)
})
