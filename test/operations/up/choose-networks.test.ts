import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  checkNetworks,
  chooseConverter,
  readLocalNetworks,
} from '../../../src/operations/up/guards/networks.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import type { HostView, PlacementView } from '../../../src/views/placement-view.ts'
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

/** What `up` makes of the service `web` on an engine with the networks `local`. */
const choose = async (keys: string, state: Partial<PlacementView>, local: object[] = []) => {
  const project = await loadProject(
    `services:\n  web: {image: app, ${keys}}\n  db: {image: db}\nnetworks: {edge: {external: true}}`,
  )
  const cluster = { self: 'h1', hosts: [hostView('h1')], replicas: [], notices: [], ...state }
  const docker = { listNetworks: async () => local } as never
  const up = {
    narrowed: project,
    cluster,
    networks: await readLocalNetworks(docker, project),
  }
  const verdicts = checkNetworks(up)
  if (firstRefusal(verdicts)) throw new Error(firstRefusal(verdicts))
  const web = withCapabilityConstraints(
    chooseConverter(up)(project, 'web', { image: IMAGE, files: [] }),
  )
  return { web, warnings: listWarnings(verdicts).join('\n') }
}

describe('up', () => {
  test('lets an external network span the hosts if the cluster has it', async () => {
    const networks = [{ name: 'edge', subnet: '10.210.0.0/24', internal: true }]
    const { web } = await choose('networks: [edge]', { networks })
    const { scope, internal } = web.networking?.attachments[0]?.network ?? {}
    assert.deepEqual([scope, internal, web.placement.of_home], ['cluster', true, []])
    await assert.rejects(choose('networks: [edge]', {}), /there is no network edge/)
  })

  const onLocalEdge = async (keys: string, edge: object) =>
    (await choose(keys, {}, [{ Name: 'edge', Labels: {}, Internal: false, ...edge }])).web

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
