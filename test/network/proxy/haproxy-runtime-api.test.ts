import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Endpoint } from '../../../src/network/endpoints/endpoint.ts'
import { toHaproxyBackends } from '../../../src/network/proxy/haproxy-backends.ts'
import {
  parseServerState,
  parseSessions,
  parseWorkerPids,
  planRuntimeCommands,
} from '../../../src/network/proxy/haproxy-runtime-api.ts'
import { fakeEndpoint } from './fake-endpoint.ts'

const backendsOf = (...endpoints: Endpoint[]) => toHaproxyBackends({ port: 7841, endpoints })
const target = (ip: string) => ({ id: ip, ip, isRemoteProxy: false })
const [a, b] = [target('10.0.0.1'), target('10.0.0.2')]
/** As HAProxy answers when it runs with these ways. */
const runningWith = (...endpoints: Endpoint[]) => {
  const lines = backendsOf(...endpoints).flatMap(({ name, servers }) =>
    [...servers.keys()].map(
      (id) => `5 ${name} 1 ${id} 10.0.0.1 2 0 1 1 0 1 0 0 0 0 0 0 - 7840 - 1 0 - - 0`,
    ),
  )
  return parseServerState(['1', '# be_id be_name srv_id', ...lines, ''].join('\n'))
}
const idOf = (one: typeof a) =>
  [...(backendsOf(fakeEndpoint({ backends: [one] }))[0]?.servers.keys() ?? [])][0]

describe('a running forwarder', () => {
  test('is read with the place of each server', () => {
    const [servers] = runningWith(fakeEndpoint()).values()
    assert.deepEqual(
      [...(servers?.values() ?? [])],
      [{ isEnabled: true, address: '10.0.0.1:7840' }],
    )
  })

  test('is found among the processes, before those that still have old connections', () => {
    const answer = `#<PID>          <type>          <reloads>       <uptime>        <version>
154             master          1 [failed: 0]   0d00h01m28s     3.0.11
# workers
219             worker          0               0d00h00m08s     3.0.11
# old workers
165             worker          1               0d00h01m20s     3.0.11
# programs

`
    assert.deepEqual(parseWorkerPids(answer), ['219', '165'])
  })

  test('tells its connections and where they go', () => {
    const answer = `0x5581: proto=tcpv4 src=127.0.0.1:4 fe=names be=127.77.0.5 srv=sab12 ts=00 epoch=0
0x5582: proto=unix_stream src=unix:1 fe=GLOBAL be=<NONE> srv=<none> ts=00 epoch=0
`
    assert.deepEqual(parseSessions(answer)[0], {
      id: '0x5581',
      backend: '127.77.0.5',
      server: 'sab12',
    })
  })

  test('leaves out connections that still look for a server', () => {
    const line = (id: string, state: number) =>
      `${id}: proto=tcpv4 fe=names be=b srv=s ts=00 scf=[8,0h,fd=20] scb=[${state},1h,fd=15]\n`
    assert.deepEqual(
      parseSessions(line('0x1', 5) + line('0x2', 8)).map(({ id }) => id),
      ['0x2'],
    )
  })

  test('needs nothing when it has all servers', () => {
    assert.deepEqual(
      planRuntimeCommands(backendsOf(fakeEndpoint()), runningWith(fakeEndpoint())),
      [],
    )
  })

  test('gets a new member, and gives one that is gone no connections', () => {
    const change = planRuntimeCommands(
      backendsOf(fakeEndpoint({ backends: [b] })),
      runningWith(fakeEndpoint({ backends: [a] })),
    )
    assert.deepEqual(change, [
      `add server 127.77.0.5/${idOf(b)} 10.0.0.2`,
      `enable server 127.77.0.5/${idOf(b)}`,
      `disable server 127.77.0.5/${idOf(a)}`,
      `del server 127.77.0.5/${idOf(a)}`,
    ])
  })

  test('keeps the place of a name that is gone, so that it can come back', () => {
    const change = planRuntimeCommands([], runningWith(fakeEndpoint()))
    assert.deepEqual(
      change?.map((one) => one.split(' ')[0]),
      ['disable', 'del'],
    )
  })

  test('reads its configuration for a new name, and when a port leads elsewhere no more', () => {
    const other = fakeEndpoint({ virtualAddress: '127.77.0.6' })
    assert.equal(
      planRuntimeCommands(backendsOf(fakeEndpoint(), other), runningWith(fakeEndpoint())),
      undefined,
    )
    const moved = fakeEndpoint({ ports: new Map([[80, [b]]]) })
    assert.equal(planRuntimeCommands(backendsOf(fakeEndpoint()), runningWith(moved)), undefined)
  })
})
