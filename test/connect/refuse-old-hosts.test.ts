import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { type OldHostError, refuseOldHosts } from '../../src/connect/nodes/refuse-old-hosts.ts'
import { formatHint } from '../../src/lib/command-error.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import { createStockedHost, hostView } from '../cli/stocked-host.ts'

const WAY_OUT =
  /is older than 1\.18\.0, and cannot work beside this one\n.*: docker stop serfnode-host\n.*: serfnode -H ssh:\/\/USER@HOST upgrade\n/

const LAST_STEP = 'then for each: serfnode -H ssh://USER@HOST upgrade'

const open = (t: TestContext) => createStockedHost(t, 'name: shop\nservices: {db: {image: db}}')

describe('a node below the floor', () => {
  for (const isStopped of [false, true])
    for (const line of [
      'up',
      'up --dry-run',
      'down',
      'ps --services',
      'compose stop db',
      'scale db=2',
      'leave --yes',
      'host rm h2',
    ])
      test(`that ${isStopped ? 'is stopped' : 'runs'} is neither asked nor started by ${line}`, async (t) => {
        const host = open(t)
        await host.startNode({ [LABEL.image]: '1.9.4' }, isStopped)
        await host.refuses(line, WAY_OUT)
        assert.deepEqual(host.requests, [])
        assert.equal((await host.observe('serfnode-host')).status === 'running', !isStopped)
      })

  test('is not replaced by upgrade while it runs, and host ls shows it', async (t) => {
    const host = open(t)
    await host.startNode({ [LABEL.image]: '1.9.4' })
    await host.refuses('upgrade', WAY_OUT)
    host.placement['hosts'] = [hostView('h1', { version: '1.9.4', fetching: [] })]
    assert.match(await host.succeed('host ls'), /^h1 .* 1\.9\.4/m)
  })
})

describe('another host below the floor', () => {
  const beside = async (t: TestContext, changes: object) => {
    const host = open(t)
    await host.startNode()
    host.placement['hosts'] = [hostView('h1'), hostView('h2', { version: undefined, ...changes })]
    return host
  }

  test('that works beside 1.18.0 is refused', async (t) => {
    const host = await beside(t, {})
    for (const line of ['up', 'compose stop db', 'upgrade']) await host.refuses(line, WAY_OUT)
    assert.deepEqual(host.posts, [])
  })

  test('that is away keeps up and a rolling upgrade from starting, until it is removed', async (t) => {
    const host = await beside(t, { state: 'gone' })
    for (const line of ['up', 'upgrade'])
      await host.refuses(line, /on h2 is older.*serfnode host rm h2/s)
    await host.refuses('upgrade', /^this host runs \d/)
    assert.deepEqual(host.posts, [])
    await host.succeed('host rm h2 --yes')
  })

  test('that has left is no obstacle, and one that answers is not offered for removal', () => {
    refuseOldHosts([{ name: 'h2', state: 'gone', left: true }])
    assert.throws(
      () => refuseOldHosts([{ name: 'h2', state: 'up' }]),
      ({ hint }: OldHostError) => formatHint(hint!, 'serfnode -c shop').endsWith(LAST_STEP),
    )
  })
})
