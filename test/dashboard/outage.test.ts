import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toReplicaRow } from '../../src/cli/output/replica-rows.ts'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { isPlainCommand } from '../../src/dashboard/commands.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import { replicaId } from '../../src/dashboard/model/services.ts'
import { toPlainText, toRootCause } from '../../src/dashboard/plain-text.ts'
import { hostState } from '../../src/views/text/machines.ts'
import { CLOCK, PLACEMENT } from '../views/diagnosis/placement-fixture.ts'
import { SINCE } from './fake-cluster.ts'
import { createShop } from './shop-fixture.ts'

const ID = '0123456789abcdef'.repeat(4)

const loseDatabases = (names: string[], stuck = 'waits for h3') => {
  const { members, hosts, services, dbReplica, loseH3, addDatabases } = createShop()
  loseH3()
  Object.assign(dbReplica, { stuck })
  addDatabases(...names)
  const timeline = [{ time: SINCE, level: 'down' as const, text: stuck, about: [] }]
  return buildModel({ ...emptyClusterData(), members, hosts, services, timeline, risks: [] }, CLOCK)
}

describe('the dashboard in an outage', () => {
  test('counts each service that is down once, and neither its stale copy nor its dependents', () => {
    const { problems, counts, risks } = loseDatabases(['a', 'b', 'c'])
    assert.equal(problems[0]?.title, 'h3 is unreachable, so 4 services are down')
    assert.deepEqual(counts, ['4 of 5 services down', '1 of 3 hosts unreachable'])
    assert.match(risks?.headline ?? '', /^apart from the 4 down now, /)
  })

  test('has the steps of the cause on the pages of a service and its replica', () => {
    const { problems, items } = loseDatabases([])
    assert.ok(problems[0]?.steps?.some(({ command }) => command === 'serfnode promote shop/db'))
    for (const id of ['service/shop/db', 'replica/shop/db/1'])
      assert.deepEqual(items.get(id)?.steps, problems[0]?.steps)
  })

  test('has the words of ps for hosts and replicas', () => {
    const { db } = createShop()
    const services = PLACEMENT.replicas.map(({ service }) => ({ ...db, name: service }))
    const { items } = buildModel({ ...emptyClusterData(), hosts: PLACEMENT, services }, CLOCK)
    const word = (id: string) => items.get(id)?.state.split(' ').at(-1)
    const machines = { hosts: PLACEMENT.hosts, members: [] }
    for (const host of PLACEMENT.hosts)
      assert.equal(word(`host/${host.id}`), hostState(machines, host))
    for (const replica of PLACEMENT.replicas)
      assert.equal(word(replicaId(replica)), toReplicaRow(replica, machines, CLOCK).state)
  })

  test('has no long id and no error chain in problems, items or the timeline', () => {
    const { items, ...rest } = loseDatabases([], `start ${ID}: OCI runtime create failed: no space`)
    const text = JSON.stringify([[...items], rest])
    assert.match(text, /start 0123456789ab: no space/)
    assert.doesNotMatch(text, /[0-9a-f]{13}|OCI/)
  })

  test('keeps of an error what failed and why, and all of advice and quoted logs', () => {
    assert.equal(
      toPlainText(
        'start web: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "serve": executable file not found in $PATH: unknown',
      ),
      'start web: "serve": executable file not found in $PATH',
    )
    assert.equal(
      toRootCause(`exec in ${ID}: GET /v1/node: connect EHOSTUNREACH 10.0.0.3:7947`),
      'the host is unreachable (10.0.0.3:7947)',
    )
    for (const text of ['exited; “a: b: Error: c: d”', 'db: gone: if you are sure: serfnode up'])
      assert.equal(toPlainText(text), text)
  })

  test('offers no command for copying in which a name has shell syntax', () => {
    assert.deepEqual(
      ['h2.example', 'h2; true', '$(true)'].map((name) =>
        isPlainCommand(`serfnode host rm ${name}`),
      ),
      [true, false, false],
    )
  })
})
