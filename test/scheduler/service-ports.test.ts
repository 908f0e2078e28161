import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ServicePorts } from '../../src/runtime/ports/port-status.ts'
import { judgeServicePorts, toPortFacts } from '../../src/scheduler/service-ports.ts'
import type { HostRecord } from '../../src/scheduler/state.ts'

const status = (changes: Partial<ServicePorts> = {}): ServicePorts => ({
  configHash: 'a',
  isSettled: true,
  isRerouting: false,
  absentAddresses: [],
  open: [],
  ...changes,
})

/** As the first of the hosts sees it. */
const judge = (...statuses: ServicePorts[]) =>
  judgeServicePorts(
    'shop/web',
    statuses[0],
    statuses.map((ports, index) => {
      const facts = { network: {}, ports: toPortFacts(new Map([['shop/web', ports]])) }
      return [`h${index}`, facts as HostRecord]
    }),
  )

describe('the ports of a service', () => {
  test('are open once every host has settled the same ports', () => {
    assert.equal(judge(status(), status()), 'open')
    assert.equal(judge(status(), status({ isSettled: false })), 'opening')
    assert.equal(judge(status(), status({ configHash: 'b' })), 'opening')
    assert.equal(judge(status({ isRerouting: true })), 'opening')
  })

  test('fail only on the host where one is taken', () => {
    const taken = status({ error: 'taken' })
    assert.deepEqual(judge(taken, status()), { error: 'taken' })
    assert.equal(judge(status(), taken), 'open')
  })

  test('need their host_ip on just one host', () => {
    const lacking = status({ absentAddresses: ['192.0.2.1'] })
    assert.equal(judge(lacking, status()), 'open')
    assert.deepEqual(judge(lacking, lacking), {
      error: 'no host has the address 192.0.2.1 of its published port',
    })
  })

  test('do not wait for a host of an older release', () => {
    assert.equal(
      judgeServicePorts('shop/web', status(), [['h1', { ports: {} } as HostRecord]]),
      'open',
    )
  })
})
