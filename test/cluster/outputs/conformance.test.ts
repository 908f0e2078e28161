import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { createCatalog, type ListedMember } from '../../../src/cluster/catalog/catalog.ts'
import { filesOutput } from '../../../src/events/files/files-output.ts'
import { renderById, renderByRole } from '../../../src/events/files/render-json.ts'
import { isHostName } from '../../../src/lib/host-name.ts'
import { dnsOutput } from '../../../src/network/dns/dns-output.ts'
import { nameServices } from '../../../src/network/dns/names.ts'
import { renderDnsmasqHosts } from '../../../src/network/dns/render-dnsmasq-hosts.ts'
import { hostsOutput } from '../../../src/network/hosts-file/hosts-output.ts'
import { renderHosts } from '../../../src/network/hosts-file/render-hosts.ts'
import { eventually } from '../../support/eventually.ts'
import { createRandom } from '../../support/random.ts'
import { HOSTILE, listedMember } from '../catalog/random.ts'
import { recordingLog } from './fake-catalog.ts'

const BASE = '127.0.0.1 localhost\n'

type Entry = { id: string; service_ip: string; timestamp: string }

describe('the catalog outputs', () => {
  test('agree on every snapshot, whatever the members do or send', () => {
    const { below, pick, times } = createRandom(9)
    const catalog = createCatalog({ self: 'web-1.000001' })
    let hostsText = BASE
    for (let round = 0; round < 500; round++) {
      const members: ListedMember[] = times(12, () =>
        listedMember(1 + below(12), {
          status: pick(['alive', 'alive', 'alive', 'failed', 'left', 'leaving']),
          tags: {
            role: pick(['web', 'mysql', 'no_role', 'my role', pick(HOSTILE)]),
            service: pick(['172.17.0.1', '172.17.0.2', pick(HOSTILE)]),
            timestamp: `${1 + below(3)}`,
          },
        }),
      )
      catalog.apply(members)
      const { services } = catalog.snapshot()
      hostsText = renderHosts(hostsText, { services, aliases: [] }).text
      const byId = Object.entries(JSON.parse(renderById(services)) as Record<string, Entry>)
      const byRole = Object.entries(JSON.parse(renderByRole(services)) as Record<string, Entry[]>)

      assert.deepEqual(byId.map(([id]) => id).sort(), services.map(({ id }) => id).sort())
      assert.deepEqual(
        byRole.flatMap(([, list]) => list.map(({ id }) => id)).sort(),
        byId.map(([id]) => id).sort(),
      )
      const alive = members.filter(({ status }) => status === 'alive').map(({ name }) => name)
      for (const [id] of byId) assert.ok(alive.includes(id))

      const lines = hostsText.split('\n').map((line) => line.replace(/#.*/, '').trim())
      const expected = byRole
        .filter(([role]) => isHostName(role))
        .map(([role, [first]]) => `${first?.service_ip} ${role}`)
      // Drop the node name between address and role.
      const roleLines = lines.map((line) => line.replace(/ .*\.node\.serf /, ' '))
      assert.deepEqual(roleLines.filter(Boolean).sort(), [...expected, BASE.trim()].sort())

      const files = renderDnsmasqHosts(nameServices(services).services)
      const dnsLines = [...files.values()].join('').split('\n')
      for (const [role, list] of byRole.filter(([role]) => isHostName(role))) {
        const addressesFor = (name: string) =>
          dnsLines
            .filter((line) => line.split(' ').includes(name))
            .map((line) => line.split(' ')[0])
        const addresses = list.map(({ service_ip }) => service_ip)
        assert.deepEqual(addressesFor(`${role.toLowerCase()}.serf`).sort(), [...addresses].sort())
        assert.deepEqual(addressesFor(`oldest.${role.toLowerCase()}.serf`), addresses.slice(0, 1))
      }
    }
  })

  test('all drop a dead member, and all list it again when it returns', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-outputs-'))
    const path = join(folder, 'hosts')
    writeFileSync(path, BASE)
    const catalog = createCatalog({ self: 'web-1.000001' })
    const stop = new AbortController()
    const { log } = recordingLog()
    // The periodic check is out of reach, so one change notification must update all outputs.
    const context = { catalog, signal: stop.signal, log, checkMs: 60_000 }
    await mkdir(join(folder, 'dns', 'hosts'), { recursive: true })
    const running = [
      hostsOutput.run({ ...context, path }),
      filesOutput.run({ ...context, folders: [folder] }),
      dnsOutput.run({ ...context, folder: join(folder, 'dns') }),
    ]
    t.after(async () => {
      stop.abort()
      await Promise.all(running)
      await rm(folder, { recursive: true })
    })
    const dnsFiles = () => readdirSync(join(folder, 'dns/hosts')).map((name) => `dns/hosts/${name}`)
    const has = (name: string) => /\bmysql\b/.test(readFileSync(join(folder, name), 'utf8'))
    const observed = () => [
      ...['hosts', 'serfnodes_by_id.json', 'serfnodes_by_role.json'].map(has),
      dnsFiles().some(has),
    ]
    const member = (status: ListedMember['status']) =>
      listedMember(1, { status, tags: { role: 'mysql' } })
    for (const status of ['alive', 'failed', 'alive', 'left'] as const) {
      catalog.apply([member(status), listedMember(2)])
      const isListed = status === 'alive'
      await eventually(
        () => assert.deepEqual(observed(), [isListed, isListed, isListed, isListed]),
        {
          every: 5,
        },
      )
    }
  })
})
