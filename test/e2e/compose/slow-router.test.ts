// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  joinHosts,
  lostRequests,
  recordRequests,
  replicasOn,
  run,
  serving,
  up,
} from '../../support/lab/shop.ts'

/** Longer than a replica waits for its connections. */
const LAG_MS = 15_000

const shop = (text: string) => ({
  services: {
    web: {
      ...serving(text),
      ports: ['8080:80'],
      deploy: { placement: { constraints: ['node.hostname == h1'] } },
    },
  },
})

describe('an update while the agent of another host is slow', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  const signalAgent = (flag: '-p' | '-c') =>
    h2.docker('exec', 'serfnode-host', 's6-svc', flag, '/run/service/agent')
  const untilServed = (host: LabHost, text: string) =>
    eventually(async () => assert.match(await fetchShop(host), new RegExp(`^${text} `)))
  const untilOneReplica = () =>
    eventually(async () => assert.equal((await replicasOn([h1])).length, 1), { every: 500 })

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, shop('one'))
    await joinHosts(h1, [h2])
    await untilServed(h2, 'one')
  })
  after(() => lab?.close())

  test("loses no request to that host's published port, and ps names the host", async () => {
    let listing = ''
    const lag = async () => {
      await untilServed(h1, 'two')
      ;[listing] = await Promise.all([sleep(LAG_MS / 3).then(() => run(h1, 'ps')), sleep(LAG_MS)])
    }
    const requests = await recordRequests(h2, async () => {
      await signalAgent('-p')
      await Promise.all([up(h1, shop('two')), lag().finally(() => signalAgent('-c'))])
      await untilServed(h2, 'two')
      await untilOneReplica()
    })
    assert.deepEqual(lostRequests(requests), [])
    assert.match(listing, /the router of h2/)
  })
})
