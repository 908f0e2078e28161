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

const haproxyBackends = (...endpoints: Endpoint[]) => toHaproxyBackends({ port: 7841, endpoints })
const backend = (ip: string) => ({ id: ip, ip, isRemoteProxy: false })
const [a, b] = [backend('10.0.0.1'), backend('10.0.0.2')]
/** The parsed server state of a HAProxy that runs with these endpoints. */
const runningWith = (...endpoints: Endpoint[]) => {
  const lines = haproxyBackends(...endpoints).flatMap(({ name, servers }) =>
    [...servers.keys()].map(
      (id) => `5 ${name} 1 ${id} 10.0.0.1 2 0 1 1 0 1 0 0 0 0 0 0 - 7840 - 1 0 - - 0`,
    ),
  )
  return parseServerState(['1', '# be_id be_name srv_id', ...lines, ''].join('\n'))
}
const serverName = (server: typeof a) =>
  [...(haproxyBackends(fakeEndpoint({ backends: [server] }))[0]?.servers.keys() ?? [])][0]

describe('the HAProxy runtime API', () => {
  test('yields the address of each server', () => {
    const [servers] = runningWith(fakeEndpoint()).values()
    assert.deepEqual(
      [...(servers?.values() ?? [])],
      [{ isEnabled: true, address: '10.0.0.1:7840' }],
    )
  })

  test('lists the current worker before the old ones', () => {
    const response = `#<PID>          <type>          <reloads>       <uptime>        <version>
154             master          1 [failed: 0]   0d00h01m28s     3.0.11
# workers
219             worker          0               0d00h00m08s     3.0.11
# old workers
165             worker          1               0d00h01m20s     3.0.11
# programs

`
    assert.deepEqual(parseWorkerPids(response), ['219', '165'])
  })

  test('yields each connection with its backend and server', () => {
    const response = `0x5581: proto=tcpv4 src=127.0.0.1:4 fe=names be=127.77.0.5 srv=sab12 ts=00 epoch=0
0x5582: proto=unix_stream src=unix:1 fe=GLOBAL be=<NONE> srv=<none> ts=00 epoch=0
`
    assert.deepEqual(parseSessions(response)[0], {
      id: '0x5581',
      client: '127.0.0.1',
      backend: '127.77.0.5',
      server: 'sab12',
    })
  })

  test("yields a client's address as Serf writes it, also from a dual-stack listener", () => {
    const line = (source: string) => `0x1: proto=tcpv6 src=${source}:40 fe=hosts be=own_80 srv=s\n`
    assert.deepEqual(
      parseSessions(line('::ffff:10.0.0.1') + line('fd00::1')).map(({ client }) => client),
      ['10.0.0.1', 'fd00::1'],
    )
  })

  test('omits connections that are not established yet', () => {
    const line = (id: string, state: number) =>
      `${id}: proto=tcpv4 fe=names be=b srv=s ts=00 scf=[8,0h,fd=20] scb=[${state},1h,fd=15]\n`
    assert.deepEqual(
      parseSessions(line('0x1', 5) + line('0x2', 8)).map(({ id }) => id),
      ['0x2'],
    )
  })

  test('needs no command when all servers match', () => {
    assert.deepEqual(
      planRuntimeCommands(haproxyBackends(fakeEndpoint()), runningWith(fakeEndpoint())),
      [],
    )
  })

  test('adds a new member, and disables and deletes one that is gone', () => {
    const commands = planRuntimeCommands(
      haproxyBackends(fakeEndpoint({ backends: [b] })),
      runningWith(fakeEndpoint({ backends: [a] })),
    )
    assert.deepEqual(commands, [
      `add server 127.77.0.5/${serverName(b)} 10.0.0.2`,
      `enable server 127.77.0.5/${serverName(b)}`,
      `disable server 127.77.0.5/${serverName(a)}`,
      `del server 127.77.0.5/${serverName(a)}`,
    ])
  })

  test('keeps the backend of a removed name, so that the name can return', () => {
    const commands = planRuntimeCommands([], runningWith(fakeEndpoint()))
    assert.deepEqual(
      commands?.map((command) => command.split(' ')[0]),
      ['disable', 'del'],
    )
  })

  test('needs a reload for a new name, and when a port is no longer remapped', () => {
    const other = fakeEndpoint({ virtualAddress: '127.77.0.6' })
    assert.equal(
      planRuntimeCommands(haproxyBackends(fakeEndpoint(), other), runningWith(fakeEndpoint())),
      undefined,
    )
    const remapped = fakeEndpoint({ ports: new Map([[80, [b]]]) })
    assert.equal(
      planRuntimeCommands(haproxyBackends(fakeEndpoint()), runningWith(remapped)),
      undefined,
    )
  })
})
