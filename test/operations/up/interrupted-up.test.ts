import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { serfnode } from '../../cli/harness.ts'
import { ingressView } from '../../views/ingress-fixture.ts'
import { openRoutedHost, routed } from '../routes/routed-host.ts'

const ROUTED = `name: shop\nservices:\n${routed('web', 'a.test')}`

/** For a standby copy, `up` lists the hosts as soon as they have the specs. */
const WITH_STANDBY = `name: shop
services: { db: { image: app, volumes: ['data:/data'] } }
volumes: { data: { x-serfnode: { standby: 5m } } }`

/** Ctrl-C comes with the first listing of the hosts, before or after the specs are stored. */
const interrupt = async (t: TestContext, when: 'before' | 'after', file = ROUTED) => {
  const { host, write } = await openRoutedHost(t)
  write('compose.yaml', file)
  const stop = new AbortController()
  Object.defineProperty(host.placement, 'ingress', {
    enumerable: true,
    get: () => {
      const isStored = host.posts.some((post) => post.startsWith('/v1/projects/shop/up'))
      if (isStored || when === 'before') stop.abort()
      return ingressView(['starting'])
    },
  })
  const { code, stderr } = await serfnode(['up'], {
    cwd: host.context().cwd,
    docker: async () => host.docker,
    signal: stop.signal,
  })
  assert.equal(code, 130, stderr)
  return stderr
}

describe('an interrupted up', () => {
  test('says that the project is deployed, if it was waiting for the proxies', async (t) => {
    assert.match(await interrupt(t, 'after'), /^stopped waiting; shop is deployed.* serfnode ps$/m)
  })

  test('says that the hosts go on, if it was waiting for the rollout', async (t) => {
    assert.match(await interrupt(t, 'after', WITH_STANDBY), /^stopped waiting; the hosts go on /m)
  })

  test('promises nothing before the hosts have the services', async (t) => {
    assert.doesNotMatch(await interrupt(t, 'before'), /stopped waiting/)
  })
})
