import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import { createNameServerFollower } from '../../../src/network/router/follow-name-servers.ts'
import {
  ROUTER_VERSION,
  ROUTER_VERSION_LABEL,
} from '../../../src/network/router/router-container.ts'

const DOCKER = 'nameserver 127.0.0.11\n# ExtServers: [host(192.0.2.1)]\n'

/** The router has this resolv.conf, also after a restart. */
const setUp = (resolvConf = DOCKER) => {
  const host = { servers: '192.0.2.1', readings: 0, starts: 0 }
  const done: string[] = []
  const docker = {
    inspectContainer: async () => ({
      Config: { Labels: { [ROUTER_VERSION_LABEL]: ROUTER_VERSION } },
      State: { Running: true, StartedAt: `${host.starts}` },
    }),
    restartContainer: async () => done.push(`restart ${++host.starts}`),
    version: async () => ({ ApiVersion: '1.51' }),
  }
  const follow = createNameServerFollower({
    docker: docker as never,
    router: {
      status: () => ({ applied: { networks: [], virtualAddresses: [], views: [] } }),
      exec: async ([, , script, , first = '']) => {
        if (script?.includes('/run/upstreams')) done.push(first)
        return `${first}\n${resolvConf}`
      },
    },
    readHostServers: async () => {
      host.readings++
      return host.servers || assert.fail('the engine does not answer')
    },
    log: SILENT_LOG,
    signal: new AbortController().signal,
  })
  return { host, done, follow }
}

test('the router is told only when the servers have changed or it has restarted', async () => {
  const { host, done, follow } = setUp()
  await Promise.all([follow(), follow()])
  await follow()
  assert.deepEqual([host.readings, done], [2, ['server 127.0.0.11']])
  host.servers = '192.0.2.2'
  await follow()
  host.starts++
  await follow()
  assert.deepEqual(done.slice(1), ['server 192.0.2.2', 'server 192.0.2.2'])
})

test('a restart that has not brought the new server is not repeated', async () => {
  const { host, done, follow } = setUp()
  host.servers = '127.0.0.53'
  await follow()
  await follow()
  assert.deepEqual(done, ['restart 1'])
})

test("a failed reading leaves the router's servers alone, and fails no start", async () => {
  const { host, done, follow } = setUp()
  host.servers = ''
  await follow()
  assert.deepEqual(done, [])
})

test("a router on Podman keeps the engine's resolver", async () => {
  const { host, done, follow } = setUp('nameserver 10.207.240.1\n')
  host.servers = '127.0.0.53'
  await follow()
  assert.deepEqual(done, [])
})
