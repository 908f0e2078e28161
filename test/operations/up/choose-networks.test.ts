import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { HostClient } from '../../../src/connect/api/host-client.ts'
import {
  checkNetworks,
  chooseConverter,
  observeNetworks,
} from '../../../src/operations/up/guards/choose-networks.ts'
import { refuseNewerServiceKeys } from '../../../src/operations/up/guards/newer-keys.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import type { HostView, PlacementView, ReplicaView } from '../../../src/views/placement-view.ts'
import { IMAGE, loadProject } from '../../spec/compose/load-project.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'
import { firstRefusal, listWarnings } from './verdicts.ts'

const hostView = (name: string, more: Partial<HostView> = {}): HostView => ({
  ...{
    id: name,
    name,
    member: name,
    state: 'up',
    labels: {},
    capabilities: capabilitiesOf('current'),
  },
  ...{ replicas: 0, fetching: [], warnings: [], ...more },
})

const replica = (more: Partial<ReplicaView>): ReplicaView => ({
  ...{ project: 'shop', service: 'web', number: 1, ready: true, moving: false, unfit: {}, ...more },
})

const OLD = hostView('h2', { capabilities: [] })

/** What `up` makes of the service `web` on an engine with the networks `local`. */
const choose = async (
  keys: string,
  state: Partial<PlacementView>,
  services: object[] = [],
  local: object[] = [],
) => {
  const project = await loadProject(
    `services:\n  web: {image: app, ${keys}}\n  db: {image: db}\nnetworks: {edge: {external: true}}`,
  )
  const cluster = { self: 'h1', hosts: [hostView('h1')], replicas: [], notices: [], ...state }
  const host = {
    docker: { listNetworks: async () => local },
    services: async () => services,
  } as unknown as HostClient
  const up = {
    narrowed: project,
    cluster,
    networks: await observeNetworks(project, { host, cluster }),
  }
  const verdicts = checkNetworks(up)
  if (firstRefusal(verdicts)) throw new Error(firstRefusal(verdicts))
  const web = withCapabilityConstraints(
    chooseConverter(up)(project, 'web', { image: IMAGE, files: [] }),
  )
  assert.deepEqual(refuseNewerServiceKeys({ project, specs: { web }, cluster }), [])
  return { web, warnings: listWarnings(verdicts).join('\n') }
}

describe('up in a cluster with an old host', () => {
  const hosts = [hostView('h1'), OLD]

  test('builds legacy specs, and says what does not hold and what to do', async () => {
    const { web, warnings } = await choose('', { hosts })
    assert.deepEqual([web.networking, web.placement.constraints], [undefined, []])
    assert.match(warnings, /on h2 is too old.* not isolated.* serfnode upgrade h2/)
  })

  for (const keys of [
    'dns: [9.9.9.9]',
    'pid: "service:db"',
    'external_links: [other]',
    'networks: {default: {aliases: [_a]}}',
    'ports: ["53:53/udp"], scale: 2',
  ]) {
    test(`refuses ${keys}`, () =>
      assert.rejects(choose(keys, { hosts }), /compose.yaml:2:\d+: .* cannot run while .* h2/))
  }

  test('keeps the networks of a project that has them', async () => {
    const deployed = [{ project: 'shop', networks: ['shop_default'] }]
    const { web, warnings } = await choose('', { hosts }, deployed)
    assert.ok(web.networking)
    assert.match(warnings, /no service of shop can run there/)
  })

  test('does not let the old node itself change such a project', async () => {
    const unfit = { h2: 'does not meet engine.labels.io.serfnode.capability.networks == true' }
    const state = { self: 'h2', hosts, replicas: [replica({ unfit })] }
    await assert.rejects(choose('', state), /shop has its own networks/)
  })

  test('disregards it once it is gone, unless it has a replica of the project', async () => {
    const gone = { hosts: [hostView('h1'), { ...OLD, state: 'gone' as const }] }
    assert.ok((await choose('', gone)).web.networking)
    const { web } = await choose('', { ...gone, replicas: [replica({ host: 'h2' })] })
    assert.equal(web.networking, undefined)
  })
})

describe('up', () => {
  test('lets an external network span the hosts if the cluster has it', async () => {
    const networks = [{ name: 'edge', subnet: '10.210.0.0/24', internal: true }]
    const { web } = await choose('networks: [edge]', { networks })
    const { scope, internal } = web.networking?.attachments[0]?.network ?? {}
    assert.deepEqual([scope, internal, web.placement.of_home], ['cluster', true, []])
    await assert.rejects(choose('networks: [edge]', {}), /there is no network edge/)
  })

  const onLocalEdge = async (keys: string, edge: object) =>
    (await choose(keys, {}, [], [{ Name: 'edge', Labels: {}, Internal: false, ...edge }])).web

  test('knows that an external network of the engine is internal', async () => {
    const web = await onLocalEdge('networks: [edge]', { Internal: true })
    assert.equal(web.networking?.attachments[0]?.network.internal, true)
  })

  test('publishes at the host_binding_ipv4 of an external network that is the gateway', async () => {
    const Options = { 'com.docker.network.bridge.host_binding_ipv4': '127.0.0.1' }
    const addressOn = async (networks: string) =>
      (await onLocalEdge(`ports: ["80:80"], networks: ${networks}`, { Options })).networking
        ?.ports[0]?.address
    assert.equal(await addressOn('[default, edge]'), '127.0.0.1')
    assert.equal(await addressOn('{default: {gw_priority: 1}, edge: {}}'), undefined)

    const edge = { name: 'edge', subnet: '10.210.0.0/24', internal: false }
    const networks = [{ ...edge, host_binding_ipv4: '127.0.0.1' }]
    const { web } = await choose('ports: ["80:80"], networks: [edge]', { networks })
    assert.equal(web.networking?.ports[0]?.address, '127.0.0.1')
  })

  test('warns that ndots has no effect, unless it is 0', async () => {
    assert.equal((await choose('dns_opt: ["ndots:0"]', {})).warnings, '')
    const { warnings } = await choose('dns_opt: [rotate, "ndots:2"]', {})
    assert.match(warnings, /compose.yaml:2:\d+: services.web.dns_opt: .*RES_OPTIONS=ndots:2/)
  })

  test('refuses several replicas with a port that Docker publishes', () =>
    assert.rejects(
      choose('network_mode: bridge, ports: ["80:80"], scale: 2', {}),
      /ports: only one replica can publish 80/,
    ))

  test('warns of DNS servers that nobody asks', async () => {
    assert.equal((await choose('dns: [1.1.1.1, 8.8.8.8]', {})).warnings, '')
    const { warnings } = await choose('dns: [1.1.1.1, 8.8.8.8, 9.9.9.9]', {})
    assert.match(warnings, /compose.yaml:2:\d+: services.web.dns: .* not 9\.9\.9\.9$/)
  })
})
