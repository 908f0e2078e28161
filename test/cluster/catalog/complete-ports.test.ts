import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createCatalog,
  type ListedMember,
  type Ports,
} from '../../../src/cluster/catalog/catalog.ts'
import { encodeMorePorts } from '../../../src/cluster/catalog/more-ports.ts'
import { listedMember } from './random.ts'

const ALL: Ports = { '53/udp': ['53'], '80/tcp': ['80'], '81/tcp': ['81'] }
const OTHERS: Ports = { '53/udp': ['53'], '80/tcp': ['80'], '82/tcp': ['82'] }
const IN_TAGS: Ports = { '80/tcp': ['80'] }

/** A member whose tags have room only for port 80. */
const memberWithMorePorts = (all = ALL, changes: Partial<ListedMember> = {}): ListedMember =>
  listedMember(1, { ...changes, tags: { more_ports: encodeMorePorts(2, all), ...changes.tags } })

const catalogWith = (...members: ListedMember[]) => {
  const catalog = createCatalog({ self: 'web-9.000009' })
  catalog.apply(members)
  const portsOf = (number: number): Ports | undefined =>
    catalog.snapshot().services.find(({ id }) => id === listedMember(number).name)?.ports
  const [wanted] = catalog.snapshot().incomplete
  return { ...catalog, portsOf, wanted: wanted! }
}

describe('a service whose ports do not fit into its tags', () => {
  test('has the ports in its tags until all are set in one step', () => {
    const catalog = catalogWith(memberWithMorePorts(), listedMember(2))
    assert.deepEqual(catalog.portsOf(1), IN_TAGS)
    assert.deepEqual(
      catalog.snapshot().incomplete.map(({ id, count }) => [id, count]),
      [[listedMember(1).name, 3]],
    )
    const { version, services } = catalog.snapshot()
    catalog.completePorts(catalog.wanted, ALL)
    assert.deepEqual(catalog.portsOf(1), ALL)
    assert.deepEqual(catalog.snapshot().incomplete, [])
    assert.equal(catalog.snapshot().version, version + 1)
    assert.equal(catalog.snapshot().services[1], services[1], 'the other service is untouched')
    assert.deepEqual(services[0]?.ports, IN_TAGS, 'an old snapshot does not change')
    assert.ok(Object.isFrozen(catalog.snapshot().services[0]))
  })

  test('is reported as an update when it is completed', async () => {
    const catalog = catalogWith(memberWithMorePorts())
    const changes = catalog.changes(new AbortController().signal)[Symbol.asyncIterator]()
    catalog.completePorts(catalog.wanted, ALL)
    const { value } = await changes.next()
    assert.equal(value?.type, 'member-update')
  })

  test('keeps its fetched ports while it is listed, even when hidden or failed', () => {
    const catalog = catalogWith(memberWithMorePorts())
    catalog.completePorts(catalog.wanted, ALL)
    for (const interim of [
      listedMember(1, { tags: { service: '', ports: '' } }),
      memberWithMorePorts(ALL, { status: 'failed' }),
      memberWithMorePorts(ALL, { tags: { service_port: '7' } }),
    ]) {
      catalog.apply([interim])
      catalog.apply([memberWithMorePorts()])
      assert.deepEqual(catalog.portsOf(1), ALL)
      assert.deepEqual(catalog.snapshot().incomplete, [])
    }
    catalog.apply([])
    catalog.apply([memberWithMorePorts()])
    assert.deepEqual(catalog.portsOf(1), IN_TAGS, 'the ports of a removed member are forgotten')
  })

  test('is fetched again when only omitted ports change', () => {
    const catalog = catalogWith(memberWithMorePorts())
    catalog.completePorts(catalog.wanted, ALL)
    catalog.apply([memberWithMorePorts(OTHERS)])
    assert.deepEqual(catalog.portsOf(1), IN_TAGS)
    const { digest } = catalog.wanted
    assert.notEqual(catalog.snapshot().incomplete[0]?.digest, digest)
    const { version } = catalog.snapshot()
    catalog.completePorts(catalog.wanted, ALL)
    assert.equal(
      catalog.snapshot().version,
      version,
      'a late answer about the old ports is ignored',
    )
    catalog.completePorts(catalog.snapshot().incomplete[0]!, OTHERS)
    assert.deepEqual(catalog.portsOf(1), OTHERS)
  })

  test('is not fetched while it is failed, hidden, superseded, refused or complete', () => {
    const failed = catalogWith(memberWithMorePorts(ALL, { status: 'failed' }))
    const hidden = catalogWith(memberWithMorePorts(ALL, { tags: { service: '' } }))
    const superseded = catalogWith(
      memberWithMorePorts(),
      listedMember(2, { addr: listedMember(1).addr }),
    )
    const refused = catalogWith(memberWithMorePorts(ALL, { tags: { role: 'localhost' } }))
    for (const catalog of [failed, hidden, superseded, refused, catalogWith(listedMember(1))]) {
      assert.deepEqual(catalog.snapshot().incomplete, [])
    }
  })

  test('ignores ports for a member that is gone', () => {
    const catalog = catalogWith(memberWithMorePorts())
    catalog.apply([])
    const before = catalog.snapshot()
    catalog.completePorts(catalog.wanted, ALL)
    assert.equal(catalog.snapshot(), before)
  })
})
