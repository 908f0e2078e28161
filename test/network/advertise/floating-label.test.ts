import assert from 'node:assert/strict'
import type { NetworkInterfaceInfo } from 'node:os'
import { test } from 'node:test'
import type { SshHost } from '../../../src/drivers/docker/endpoint/ssh.ts'
import {
  chooseHostAddress,
  chooseLocalAddress,
} from '../../../src/network/advertise/local-address.ts'
import { checkLogin } from '../../../src/operations/deploy/login-facts.ts'

const having = (address: string) => [{ address, family: 'IPv4' } as NetworkInterfaceInfo]

test('a node never chooses the floating address', () => {
  const interfaces = { 'eth0:snfl': having('10.0.0.50'), eth0: having('10.0.0.2') }
  assert.equal(chooseLocalAddress(interfaces, ''), '10.0.0.2')
  assert.equal(chooseHostAddress(interfaces, '', ['10.0.0.50', '10.0.0.2']), '10.0.0.2')
})

test('host add does not list the floating address, and refuses a login at it', async () => {
  const logIn = (address: string) => {
    const lines = [
      `login 10.0.0.9 5000 ${address} 22`,
      '2: eth0    inet 10.0.0.5/24 scope global eth0\\       valid_lft forever',
      '2: eth0    inet 10.0.0.50/32 scope global deprecated dynamic eth0:snfl\\       valid_lft 4sec',
      'listed',
    ]
    const run = async (_: string, onLine: (line: string) => void) => lines.map(onLine)
    const host = { at: `ssh://${address}`, run } as unknown as SshHost
    return checkLogin(host, new AbortController().signal)
  }
  assert.equal((await logIn('10.0.0.5')).interfaces?.length, 1)
  await assert.rejects(logIn('10.0.0.50'), /is the floating address/)
})
