// @test tier=slow needs=docker alone
// Alone, because the service grows only if the machine has CPU time for it.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  joinHosts,
  lostRequests,
  recordRequests,
  replicasOn,
  run,
  serving,
  up,
} from '../../support/lab/shop.ts'

const RANGE = { min: 1, max: 3, scale_down_after: '15s' }

/** A request for `/work` costs 100 ms of CPU. */
const WORKER = `
process.on('SIGTERM', () => process.exit())
require('http').createServer(({ url }, response) => {
  for (const start = process.cpuUsage(); url === '/work' && Object.values(process.cpuUsage(start)).reduce((a, b) => a + b) < 1e5; );
  response.end('ok')
}).listen(80)`

const SHOP = {
  services: {
    web: {
      ...serving('web'),
      entrypoint: ['node', '-e', WORKER],
      ports: ['8080:80'],
      'x-serfnode': { autoscale: { ...RANGE, cpu: '10%' } },
    },
    chat: {
      ...serving('chat'),
      ports: ['8081:80'],
      'x-serfnode': { autoscale: { ...RANGE, connections: 4 } },
    },
  },
}

/**
 * Asks `web` for a third of a core, and keeps eight connections to `chat`, until a file exists.
 * At most six requests are open, or on a slow machine all others would time out in their queue.
 */
const LOAD = `
const host = process.argv[1]
let open = 0
for (let count = 0; count < 8; count++) require('net').connect(8081, host)
setInterval(() => {
  if (require('fs').existsSync('/run/calm')) process.exit()
  if (open === 6) return
  open++
  require('http').get({ host, port: 8080, path: '/work', agent: false }, (answer) => answer.resume()).on('close', () => open--)
}, 300)`

describe('autoscaling on three hosts', { skip: noLab() }, () => {
  let lab: Lab
  let [h1, h2, h3] = [] as unknown as [LabHost, LabHost, LabHost]
  const counts = async (): Promise<number[]> => {
    const running = await replicasOn(lab.hosts)
    return ['web', 'chat'].map(
      (name) => running.filter((line) => line.includes(`shop-${name}-`)).length,
    )
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2, h3] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    await up(h1, SHOP)
    await joinHosts(h1, [h2, h3])
  })
  after(() => lab?.close())

  test('grows by CPU and by connections, keeps the number at up, and shrinks without a lost request', async () => {
    assert.deepEqual(await counts(), [1, 1])
    const requests = await recordRequests(h1, async () => {
      const underLoad = async () => {
        await untilEqual(counts, [3, 2])
        await untilMatch(() => run(h2, 'alerts'), /shop\/web has reached its maximum of 3 replicas/)
        const before = await replicasOn(lab.hosts)
        await up(h1, SHOP)
        assert.deepEqual(await replicasOn(lab.hosts), before)
      }
      await Promise.all([
        h3.exec(['node', '-e', LOAD, h1.address]),
        underLoad().finally(() => h3.exec(['touch', '/run/calm'])),
      ])
      await untilEqual(counts, [1, 1])
    })
    assert.deepEqual(lostRequests(requests), [])
  })

  test('explain gives the reason for each step', async () => {
    assert.match(
      await run(h3, 'explain', 'chat'),
      /1 -> 2: at least 8 connections per replica for 15s; the target is 4\n.* 2 -> 1: at most 0 connections/,
    )
    assert.match(
      await run(h2, 'explain', 'web'),
      /-> 3: at least [\d.]+% CPU.*3 -> 2: at most.*2 -> 1/s,
    )
    assert.match(await run(h2, 'alerts'), /no alert is open/)
  })

  test('grows while the load fails the health check', async () => {
    const fifthConnection = "cat /proc/net/tcp* | grep ':0050 [0-9A-F:]* 01 ' | tail -n +5 | grep ."
    const healthcheck = { test: `! ${fifthConnection}`, interval: '1s', retries: 1 }
    await up(h1, { services: { ...SHOP.services, chat: { ...SHOP.services.chat, healthcheck } } })
    await h3.exec(['rm', '/run/calm'])
    const underLoad = async () => {
      await untilMatch(() => run(h2, 'ps'), /chat\S* .* unhealthy /)
      await untilMatch(() => run(h2, 'explain', 'chat'), /2 -> 1: .*\n.* 1 -> 2: at least 8 conn/)
      await untilMatch(() => run(h2, 'explain', 'chat'), /does not shrink while replica 1/)
    }
    await Promise.all([
      h3.exec(['node', '-e', LOAD, h1.address]),
      underLoad().finally(() => h3.exec(['touch', '/run/calm'])),
    ])
  })

  test('is refused for a service with data', async () => {
    const services = { chat: { ...SHOP.services.chat, volumes: ['/cache'] } }
    await assert.rejects(
      up(h1, { services }),
      /compose\.yaml:1:\d+.*chat cannot be autoscaled, because it has data/,
    )
  })
})
