import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { blameOverload } from '../../../src/agent/cluster/blame-overload.ts'
import type { Member } from '../../../src/cluster/catalog/member.ts'
import { adviseOnChannel } from '../../../src/cluster/diagnostics/overload-advice.ts'

test('the advice to open the port of a peer channel is given only if it accepts no connection', async (t) => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  t.after(() => void server.close())
  await once(server, 'listening')
  const tags = {
    name: 'db',
    timestamp: '1',
    peer_port: `${(server.address() as AddressInfo).port}`,
  }
  const member = { id: 'db.1', addr: '127.0.0.1', tags } as unknown as Member
  const advise = (sentence?: string) =>
    adviseOnChannel(member, { blameOverload: async () => sentence, signal: t.signal })
  assert.equal(await advise('h2 is overloaded'), 'h2 is overloaded')
  assert.match(`${await advise()}`, /^its port is open/)
  await once(server.close(), 'close')
  assert.match(`${await advise('h2 is overloaded')}`, /accepts no connection.*open that TCP port$/)
})

test("only the member's host and this one count as overloaded", async () => {
  const host = (name: string, overload?: string) => ({
    key: `host/${name}`,
    epoch: 1,
    by: name,
    value: { name, member: `${name}.1`, overload },
  })
  const records = [host('h2', 'CPU pressure 93 %'), host('h3')]
  const find = (member: string, own?: string) => blameOverload([member], records, async () => own)
  assert.equal(await find('h2.1'), 'h2 is overloaded, which can cause this')
  assert.equal(await find('h3.1'), undefined)
  assert.equal(
    await find('h3.1', 'CPU pressure 90 %'),
    'this host is overloaded, which can cause this',
  )
})
