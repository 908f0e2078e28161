// A router or forwarder whose name, labels or hash change is replaced at an upgrade, which cuts
// connections. helper-bodies.json has what 1.2.0 sends to the engine.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { Docker } from '../../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../../src/drivers/docker/errors.ts'
import { runNodeHelper } from '../../../../src/drivers/docker/helpers/node-helper.ts'
import { startRelay } from '../../../../src/network/advertise/relay/relay.ts'
import { ensureRouter } from '../../../../src/network/router/ensure-router.ts'
import { ensurePortForwarder } from '../../../../src/network/tunnel/port-forwarder.ts'
import { findLeftoverSharedVolumes } from '../../../../src/operations/gc/shared-volumes.ts'
import { readListeners } from '../../../../src/operations/ports/listeners.ts'
import { loadImageSettings } from '../../../../src/operations/run-node/check-node.ts'
import { findEngineAccess } from '../../../../src/operations/run-node/engine-access.ts'
import { startAttachedHelper } from '../../../../src/runtime/attached-helper.ts'
import { startAutoRemoveHelper } from '../../../../src/runtime/children/auto-remove.ts'
import { writeFileVolume } from '../../../../src/runtime/files/file-volume.ts'
import { LABEL } from '../../../../src/runtime/labels.ts'
import { withPortPublishers } from '../../../../src/runtime/migrations/network/port-publisher.ts'
import { FORWARDER_REVISION } from '../../../../src/runtime/ports/forwarder-container.ts'
import { openForwarder } from '../../../../src/runtime/ports/open-forwarder.ts'
import { createTableHelper } from '../../../../src/runtime/ports/table-helper.ts'
import { anchorVolume } from '../../../../src/runtime/volumes/anchors/anchor-container.ts'

const PINNED = JSON.parse(readFileSync(new URL('helper-bodies.json', import.meta.url), 'utf8'))

const { signal } = new AbortController()
const [image, network, router, address] = ['image', 'serfnode', '192.0.2.2', '192.0.2.3']
const node = { id: 'node', name: 'web', image }
const labels = { extra: 'label' }
const NODE_INSPECT = {
  Id: 'node',
  Image: image,
  State: { StartedAt: 'then' },
  Config: { Labels: {} },
  HostConfig: { AutoRemove: true },
  Mounts: [{ Type: 'bind', Source: '/engine.sock', Destination: '/docker.sock' }],
}

const HELPERS: Record<string, (docker: Docker) => Promise<unknown>> = {
  router: (docker) =>
    ensureRouter(
      docker,
      'router',
      { image, labels, uplink: { network, address: router, gateway: address } as never },
      undefined,
    ),
  tunnel: (docker) =>
    ensurePortForwarder(
      docker,
      { image, network, port: 7947, addresses: { holder: '192.0.2.4', router, node: address } },
      signal,
    ),
  forwarder: (docker) => {
    const run = { target: 80, published: '8080', protocol: 'tcp', count: 2 } as never
    return openForwarder(
      docker,
      { service: 'shop/web', run, link: address, router, revision: FORWARDER_REVISION },
      image,
    )
  },
  relay: (docker) => {
    const ports = [{ container: 7946, host: 7946, protocol: 'udp', fixed: true }] as never
    return startRelay(docker, { node, labels, network, target: address, ports }, signal)
  },
  anchor: (docker) =>
    anchorVolume(
      { docker, image },
      { Name: 'data', Driver: 'local', Options: {} } as never,
      'shop/db',
    ),
  'port table': (docker) => createTableHelper(docker, image).start(),
  script: (docker) =>
    runNodeHelper({ docker, node, labels, signal }, 'script', {
      HostConfig: { CapAdd: ['NET_ADMIN'] },
    }),
  attached: (docker) =>
    startAttachedHelper(docker, { purpose: 'copy', image, command: ['sh'] }, signal),
  'auto-remove': (docker) =>
    startAutoRemoveHelper(
      docker,
      { containerId: 'node', cluster: 'one', socketPaths: ['/docker.sock'] },
      { warn: () => {} } as never,
    ),
  'file writer': (docker) =>
    writeFileVolume(docker, { name: 'files', image, files: [] }, async () => {}),
  'volume reader': findLeftoverSharedVolumes,
  'image reader': (docker) => loadImageSettings(docker, { image, env: {}, mounted: [] }),
  listeners: (docker) => {
    const host = {
      ImageID: image,
      Labels: { [LABEL.image]: '' },
      NetworkSettings: { Networks: {} },
    }
    return readListeners(docker, [host as never], signal)
  },
  'socket probe': (docker) => {
    const engine = { SecurityOptions: ['name=rootless'] }
    return findEngineAccess(docker, { address: { type: 'ssh' }, engine, image } as never, signal)
  },
}

for (const [helper, run] of Object.entries(HELPERS)) {
  test(`the ${helper} helper is created, and cleaned up after a failure, as in 1.2.0`, async () => {
    const seen = { name: '', body: {}, removals: [] as unknown[] }
    const refuse = () => Promise.reject(new DockerError('not-found', 'refused'))
    const docker = {
      version: async () => ({}),
      listContainers: async () => [],
      listVolumes: async () => [{ Name: 'a'.repeat(64), Labels: {} }],
      listImages: async () => [{ Id: image }],
      inspectContainer: async (id: string) => (id === 'node' ? NODE_INSPECT : refuse()),
      createContainer: async (name: string, body: object) => {
        Object.assign(seen, { name: name.replace(/-[0-9a-f]{8}$/, '-RANDOM'), body })
        return { Id: 'helper' }
      },
      removeContainer: async (_: string, options: object) => seen.removals.push(options),
      startContainer: refuse,
      attachContainer: refuse,
      writeFiles: refuse,
      readFile: refuse,
    }
    await run(docker as never).catch((error) => assert.match(error.message, /refused/))
    assert.deepEqual(seen, PINNED[helper])
  })
}

test('the publisher of legacy ports keeps its version', () => {
  const web = { spec: { ports: [{ target: 80, published: '8080' }] } }
  const { shop } = withPortPublishers({ shop: { services: { web } } } as never, {
    image,
    addressOf: () => address,
  })
  assert.equal(Object.values(shop?.services ?? {})[1]?.spec.version, PINNED['legacy publisher'])
})
