import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  parseListedServers,
  parseServers,
  planUpstreams,
  type UpstreamFacts,
} from '../../../src/network/router/plan-upstreams.ts'

const [A, B, STUB, V6] = ['192.0.2.1', '192.0.2.2', '127.0.0.53', 'fe80::1%eth0']
const DOCKER = 'server 127.0.0.11'
const FALLBACK = 'fallback 127.0.0.11'

const plan = (dockerServers: string[], hostServers: string[], rest?: Partial<UpstreamFacts>) => {
  const defaults = { isListed: true, doubtsNxdomain: false, hasForwarder: true }
  const result = planUpstreams({ dockerServers, hostServers, ...defaults, ...rest })
  return result.type === 'restart' ? 'restart' : result.lines
}

test("Docker's resolver comes first while it is known to have the host's servers", () => {
  assert.deepEqual(plan([A, V6, B], [A, V6, B]), [DOCKER, `server ${B}`])
  assert.deepEqual(plan([A, STUB], [A, STUB], { isListed: false }), [DOCKER])
  assert.deepEqual(plan([A], []), [DOCKER])
})

test('an old engine may have started the router with other servers, so they are asked directly', () => {
  assert.deepEqual(plan([A, B], [A, B], { isListed: false, doubtsNxdomain: true }), [
    `server ${A}`,
    `server ${B}`,
    'doubt-nxdomain',
  ])
})

test("new servers are asked directly, and Docker's resolver only if it may reach more", () => {
  assert.deepEqual(plan([A], [B]), [`server ${B}`, FALLBACK])
  assert.deepEqual(plan([A], [V6, B]), [`server ${B}`, FALLBACK])
  assert.deepEqual(plan([A], [B], { isListed: false }), [`server ${B}`])
  assert.deepEqual(plan([A, STUB], [B, STUB], { isListed: false }), [`server ${B}`, FALLBACK])
  assert.deepEqual(plan([STUB], [STUB, B]), [DOCKER, `server ${B}`])
})

test('the router restarts only for a new first server that it cannot reach otherwise', () => {
  assert.equal(plan([A], [STUB, A]), 'restart')
  assert.equal(plan([A], [V6]), 'restart')
  assert.notEqual(plan([A], [A, STUB]), 'restart')
})

test('only addresses count as servers', () => {
  assert.deepEqual(parseServers(`servers ${A} $(reboot) ${V6} ::1%a;b`), [A, V6])
  assert.deepEqual(parseListedServers(`# ExtServers: [host(${STUB}) ${A}]\n`), [STUB, A])
  assert.equal(parseListedServers('nameserver 127.0.0.11\n'), undefined)
})
