import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createLiveZone } from '../../../src/network/dns/live-zone.ts'
import { writeLocalNames } from '../../../src/network/dns/local-names.ts'
import { nameServices } from '../../../src/network/dns/names.ts'
import { renderDnsmasqHosts } from '../../../src/network/dns/render-dnsmasq-hosts.ts'
import { resolveRecords } from './zone.ts'

const LOCAL_NODE = { name: 'Rabbit-h1', address: '172.17.0.3' }

describe('the name of the local node', () => {
  test('is in the hosts folder before the catalog has any service', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-own-'))
    t.after(() => rm(folder, { recursive: true }))
    const text = () => readFileSync(join(folder, 'hosts/self'), 'utf8')
    const probeName = await writeLocalNames(folder, LOCAL_NODE)
    assert.equal(text(), `127.0.0.2 ${probeName}\n172.17.0.3 rabbit-h1.node.serf\n`)
    // A restarted agent keeps the probe name, although the address may have changed.
    assert.equal(await writeLocalNames(folder, { ...LOCAL_NODE, address: '172.17.0.9' }), probeName)
    assert.equal(text(), `127.0.0.2 ${probeName}\n172.17.0.9 rabbit-h1.node.serf\n`)
    assert.equal(await writeLocalNames(folder, { ...LOCAL_NODE, name: 'a..b' }), probeName)
    assert.equal(text(), `127.0.0.2 ${probeName}\n`)
    assert.deepEqual(readdirSync(join(folder, 'hosts')), ['self'])
  })

  test('resolves to the container for local programs, with unmapped ports', () => {
    const catalog = createCatalog({ self: 'rabbit-h1.000001' })
    const tags = {
      name: 'rabbit-h1',
      role: 'mq',
      service: '10.0.0.5',
      timestamp: '1',
      ports: '80t8080',
    }
    catalog.apply([
      { name: 'rabbit-h1.000001', addr: '10.0.0.5', port: 7946, status: 'alive', tags },
    ])
    const localNode = { ...LOCAL_NODE, id: 'rabbit-h1.000001' }
    const zone = createLiveZone({ catalog, localNode, isAgentRestart: false })()?.zone ?? new Map()
    assert.deepEqual(resolveRecords(zone, 'rabbit-h1.node.serf', 'A'), ['NOERROR', '172.17.0.3'])
    assert.deepEqual(resolveRecords(zone, '_80._tcp.mq.serf', 'SRV'), [
      'NOERROR',
      '80 rabbit-h1.node.serf',
    ])
    const { services } = catalog.snapshot()
    const lines = [
      ...renderDnsmasqHosts(nameServices(services).services, undefined, localNode).values(),
    ]
    assert.deepEqual(lines, ['10.0.0.5 mq.serf oldest.mq.serf leader.mq.serf\n'])
  })

  test('is also in the zone, so that other record types do not get NXDOMAIN', () => {
    const catalog = createCatalog({ self: 'rabbit-h1.000001' })
    const current = createLiveZone({ catalog, localNode: LOCAL_NODE, isAgentRestart: false })()
    const zone = current?.zone ?? new Map()
    assert.deepEqual(resolveRecords(zone, 'rabbit-h1.node.serf', 'A'), ['NOERROR', '172.17.0.3'])
    assert.deepEqual(resolveRecords(zone, 'rabbit-h1.node.serf', 'TXT'), ['NOERROR'])
    assert.deepEqual(resolveRecords(zone, 'other.node.serf', 'A'), ['NXDOMAIN'])
  })
})
