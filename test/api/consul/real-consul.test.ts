// @test tier=fast needs=consul

import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { after, before, describe, test } from 'node:test'
import { programPath } from '../../../scripts/setup/conda.ts'
import { createConsulZone } from '../../../src/network/dns/consul-zone.ts'
import { runResponder } from '../../../src/network/dns/responder.ts'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { type RunningProgram, startProgram } from '../../support/running-program.ts'
import { sendRequest, type TestRequest, type TestResponse } from '../server/http-request.ts'
import { serveConsul } from './served.ts'

/** What Consul has in its answers and we have not: for its service mesh, its servers and its checks. */
const OMITTED =
  /^(Proxy|Connect|ServiceProxy|ServiceConnect|ServiceTaggedAddresses|Type|Definition|(Protocol|Delegate)(Min|Max|Cur)|DebugConfig|Coord|Stats|Revision)$/
/** Their keys are the user's. */
const MAPS = /^(Meta|NodeMeta|ServiceMeta|TaggedAddresses|Tags)$/

/** The fields and their types. */
const shape = (value: unknown, key = ''): unknown => {
  if (Array.isArray(value)) return key.endsWith('Tags') ? 'list' : [shape(value[0])]
  if (value === null) return null
  if (typeof value !== 'object') return typeof value
  if (MAPS.test(key)) return 'map'
  const entries = Object.entries(value).filter(([name]) => !OMITTED.test(name))
  if (key === 'Services')
    return shape(Object.values(value).find(({ Service }) => Service === 'shop-web'))
  // Only Consul's own services have tagged addresses.
  const fields = entries.filter(([name]) => !(name === 'TaggedAddresses' && 'Weights' in value))
  return Object.fromEntries(fields.map(([name, inner]) => [name, shape(inner, name)]))
}

const summarize = ({ status, headers }: TestResponse) => ({
  status,
  hasIndex: Number(headers['x-consul-index']) >= 1,
  leader: headers['x-consul-knownleader'],
  contact: headers['x-consul-lastcontact'],
})

describe('beside a real Consul with the same service', () => {
  const stop = new AbortController()
  let real: RunningProgram
  let ours: Awaited<ReturnType<typeof serveConsul>>
  const ports = { http: 0, dns: 0, serf_lan: 0, server: 0, ourDns: 0 }
  const toReal = (path: string, request?: TestRequest) =>
    sendRequest({ port: ports.http }, `/v1/${path}`, request)
  const both = (path: string, request?: TestRequest) =>
    Promise.all([ours.send(path, request), toReal(path, request)])

  before(async () => {
    for (const name of Object.keys(ports) as (keyof typeof ports)[]) ports[name] = await freePort()
    const config = `disable_update_check = true\nports { http = ${ports.http}, dns = ${ports.dns}, serf_lan = ${ports.serf_lan}, server = ${ports.server}, serf_wan = -1, grpc = -1 }`
    real = startProgram(programPath('consul'), [
      'agent',
      '-dev',
      '-node=h1',
      '-log-level=err',
      '-hcl',
      config,
    ])
    ours = await serveConsul()
    void runResponder({
      host: '127.0.0.1',
      port: ports.ourDns,
      zone: createConsulZone(ours.node.api),
      signal: stop.signal,
    })
    for (const number of [1, 2]) {
      const Check = { TTL: '1h', Status: 'passing' }
      const body = {
        ID: `shop-web-${number}`,
        Name: 'shop-web',
        Address: `127.76.0.${number}`,
        Port: 80,
        Tags: ['public'],
        Meta: { a: 'b' },
        Check,
      }
      await eventually(async () =>
        assert.equal((await toReal('agent/service/register', { method: 'PUT', body })).status, 200),
      )
    }
    await eventually(async () =>
      assert.equal(JSON.parse((await toReal('health/service/shop-web?passing')).text).length, 2),
    )
    await both('kv/?recurse', { method: 'DELETE' })
  })
  after(async () => {
    stop.abort()
    real.kill()
    await Promise.all([real.ended, ours[Symbol.asyncDispose]()])
  })

  const lists = [
    'catalog/nodes',
    'catalog/service/shop-web',
    'catalog/node/h1',
    'health/service/shop-web',
    'health/checks/shop-web',
    'health/node/h1',
    'health/state/any',
  ]
  for (const path of [...lists, 'agent/members', 'agent/self', 'status/leader', 'status/peers']) {
    test(`${path} has the same headers, fields and types`, async () => {
      const [a, b] = await both(path)
      assert.deepEqual(summarize(a), summarize(b))
      assert.deepEqual(shape(JSON.parse(a.text)), shape(JSON.parse(b.text)))
    })
  }

  test('unknown names and bad parameters get the same answers', async () => {
    for (const path of [
      'catalog/datacenters',
      'catalog/node/nobody',
      'health/service/nothing',
      'catalog/service/shop-web?tag=other',
    ]) {
      const [a, b] = await both(path)
      assert.deepEqual([summarize(a), JSON.parse(a.text)], [summarize(b), JSON.parse(b.text)], path)
    }
    const bad = ['?index=x', '?index=1&wait=5', '?stale&consistent', '?dc=far', '?passing=maybe']
    for (const path of [
      ...bad.map((query) => `health/service/shop-web${query}`),
      'health/service/',
      'nothing/here',
      'kv/',
    ]) {
      const [a, b] = await both(path)
      assert.equal(a.status, b.status, path)
    }
  })

  test('the same writes and reads of keys get the same answers', async () => {
    const withoutIndexes = (text: string) => text.replace(/\s|"(Create|Modify)Index": ?\d+/g, '')
    const reads = [
      'a/b',
      'a%2Fb',
      'a/b?raw',
      'a/empty',
      'a',
      'a?recurse',
      'a/?recurse=true',
      '?recurse',
      'a/?keys',
      'a/?keys&separator=/',
      '?keys',
      'x?keys',
      'x?recurse',
    ]
    const writes: [string, string, string?][] = [
      ['DELETE', 'nothing'],
      ['PUT', 'a/b', 'größer'],
      ['PUT', 'a/empty', ''],
      ['PUT', 'a/c/d?flags=0', '{"x":1}'],
      ['PUT', 'ab', 'beside'],
      ['DELETE', 'a'],
      ['DELETE', 'a/?recurse'],
    ]
    for (const [method, key, raw] of writes) {
      const requests: [string, TestRequest][] = [
        [key, { method, ...(raw !== undefined && { raw }) }],
        ...reads.map((read): [string, TestRequest] => [read, {}]),
      ]
      for (const [path, request] of requests) {
        const [a, b] = (await both(`kv/${path}`, request)).map((response) => [
          summarize(response),
          withoutIndexes(response.text),
        ])
        assert.deepEqual(a, b, `${path} after ${method} ${key}`)
      }
    }
  })

  test('DNS has the same addresses, ports and targets', async () => {
    const ask = async (port: number, name: string, type: 'A' | 'SRV') => {
      const resolver = new Resolver()
      resolver.setServers([`127.0.0.1:${port}`])
      const records =
        type === 'A'
          ? resolver.resolve4(name)
          : resolver.resolveSrv(name).then((all) => all.map((srv) => `${srv.port} ${srv.name}`))
      return records.then(
        (list) => list.sort(),
        (error) => error.code,
      )
    }
    const names = [
      'shop-web.service',
      'SHOP-web.service.dc1',
      'public.shop-web.service',
      'other.shop-web.service',
      'nothing.service',
    ]
    for (const name of [
      ...names,
      '_shop-web._tcp.service',
      '_shop-web._tcp',
      '_shop-web._public.service',
    ]) {
      for (const type of name.startsWith('_') ? (['SRV'] as const) : (['A', 'SRV'] as const)) {
        const [a, b] = await Promise.all(
          [ports.ourDns, ports.dns].map((port) => ask(port, `${name}.consul`, type)),
        )
        assert.deepEqual(a, b, `${name} ${type}`)
      }
    }
    assert.deepEqual(
      await ask(ports.ourDns, '7f4c0002.addr.dc1.consul', 'A'),
      await ask(ports.dns, '7f4c0002.addr.dc1.consul', 'A'),
    )
  })
})
