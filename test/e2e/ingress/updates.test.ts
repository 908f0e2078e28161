// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { untilEqual } from '../../support/eventually.ts'
import {
  deployOnAll,
  echoing,
  fetchEcho,
  ROOT_FILE,
  trustLocalRoot,
  untilServed,
} from '../../support/ingress.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { replicasOn, up } from '../../support/lab/shop.ts'

const NAME = 'shop.test'
const SITE = `https://${NAME}/`
const STOP_FILE = '/run/stop-visits'
const REPLICAS = 2
/** Some return to the version before, whose containers may still drain or stop. */
const UPDATES = [...'bcbdefeghi']
/** In turn. The first is longer than a replica waits for its connections. */
const LAGS_MS = [15_000, 2_000, 2_000]

/** Keeps a GET and a POST going to each address. A POST lasts 200 ms, so one is nearly always under way. */
const VISITOR = `
const fs = require('fs'), https = require('https')
const agent = new https.Agent({ keepAlive: true, ca: fs.readFileSync('${ROOT_FILE}') })
const send = (host, method) => new Promise((resolve, reject) => {
  const options = { agent, host, method, headers: { host: '${NAME}' }, signal: AbortSignal.timeout(30000) }
  const request = https.request(options, resolve).on('error', reject)
  if (method === 'GET') return request.end()
  request.write('a')
  setTimeout(() => request.end('b'), 200)
})
const visit = async (host, method) => {
  let answered = 0, lost = []
  while (!fs.existsSync('${STOP_FILE}')) {
    try {
      const response = await send(host, method), body = (await response.toArray()).join('')
      if (response.statusCode !== 200 || JSON.parse(body).bytes !== (method === 'GET' ? 0 : 2)) throw new Error(response.statusCode + ' ' + body)
      answered++
    } catch (error) { lost.push([new Date().toJSON(), method, host, error.message].join(' ')) }
    if (method === 'GET' || lost.length > 0) await new Promise((resolve) => setTimeout(resolve, 100))
  }
  console.log(JSON.stringify({ answered, lost }))
}
for (const host of process.argv.slice(1)) for (const method of ['GET', 'POST']) visit(host, method)`

/** A replica on the slow host would make each update wait for that host. */
const shop = (version: string) => ({
  services: {
    web: {
      ...echoing(version, NAME),
      deploy: { replicas: REPLICAS, placement: { constraints: ['node.hostname != h3'] } },
    },
  },
})

describe('rolling updates behind HTTPS, with one slow host', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let slow: LabHost

  /** Serf runs on, so the host stays up for the others. */
  const signalAgent = (flag: '-p' | '-c') =>
    slow.docker('exec', 'serfnode-host', 's6-svc', flag, '/run/service/agent')
  const untilVersion = ({ address }: LabHost, version: string) =>
    untilEqual(async () => (await fetchEcho(SITE, { from: h1, at: address })).version, version)

  const update = async (version: string, lagMs: number): Promise<void> => {
    await signalAgent('-p')
    const lag = untilVersion(h1, version).then(() => sleep(lagMs))
    await Promise.all([up(h1, shop(version)), lag.finally(() => signalAgent('-c'))])
    await untilVersion(slow, version)
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, slow] = [lab.host('h1'), lab.host('h3')]
    await deployOnAll(lab, { services: { web: { ...echoing('a'), scale: 0 } } })
    await up(h1, shop('a'))
    await trustLocalRoot(h1, [h1])
    for (const { address } of lab.hosts) await untilServed(SITE, { from: h1, at: address })
  })
  after(() => lab?.close())

  test('lose no GET and no POST at any host, though the app exits at once on SIGTERM', async (t) => {
    const addresses = lab.hosts.map(({ address }) => address)
    const updateAll = async (): Promise<void> => {
      for (const [index, version] of UPDATES.entries()) {
        t.diagnostic(`${new Date().toJSON()} update to ${version}`)
        await update(version, LAGS_MS[index % LAGS_MS.length]!)
      }
      await untilEqual(async () => (await replicasOn(lab.hosts)).length, REPLICAS)
    }
    const [output] = await Promise.all([
      h1.exec(['node', '-e', VISITOR, ...addresses], { timeoutMs: 1_800_000 }),
      updateAll().finally(() => h1.exec(['touch', STOP_FILE])),
    ])
    const visitors = output
      .split('\n')
      .map((line): { answered: number; lost: string[] } => JSON.parse(line))
    t.diagnostic(`answered: ${visitors.map(({ answered }) => answered).join(', ')}`)
    assert.deepEqual(
      visitors.flatMap(({ lost }) => lost),
      [],
    )
    assert.equal(visitors.filter(({ answered }) => answered > 100).length, 2 * addresses.length)
  })

  test('have every drain confirmed within its limit', async () => {
    for (const host of lab.hosts) {
      const log = await host.exec(['sh', '-c', 'docker logs serfnode-host 2>&1'])
      assert.deepEqual(log.match(/.*did not confirm.*/g), null)
    }
  })
})
