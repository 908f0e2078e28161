import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerCreate } from '../../../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../../../src/drivers/docker/errors.ts'
import {
  findRelay,
  type RelayDocker,
  startRelay,
} from '../../../../src/network/advertise/relay/relay.ts'
import {
  RELAY_OF,
  type RelaySpec,
  relayContainerConfig,
} from '../../../../src/network/advertise/relay/relay-container.ts'

const NODE = { id: 'a'.repeat(64), name: 'web', image: 'sha256:0' }
const SPEC: RelaySpec = {
  node: NODE,
  labels: { 'io.serfnode.helper': 'relay' },
  network: 'bridge',
  target: '172.17.0.2',
  ports: [
    { use: 'gossip', container: 7946, protocol: 'tcp' },
    { use: 'gossip', container: 7946, protocol: 'udp' },
    { use: 'service', container: 80, protocol: 'tcp', host: 8080, address: '10.0.0.5' },
  ],
}
const never = new AbortController().signal

/** A fake engine on whose host some ports are taken. It records created and removed containers. */
const fakeEngine = ({
  taken = [] as number[],
  line = 'ready\n',
  known = [] as number[],
  isNamed = true,
  labels = {},
} = {}) => {
  const created: { name: string; body: ContainerCreate }[] = []
  const removed: string[] = []
  const docker = {
    listContainers: async ({ all = false } = {}) =>
      all ? [] : [{ Labels: labels, Ports: known.map((PublicPort) => ({ PublicPort })) }],
    createContainer: async (name: string, body: ContainerCreate) => {
      created.push({ name, body })
      return { Id: `relay-${created.length}`, Warnings: [] }
    },
    startContainer: async () => {
      const bindings = Object.values(created.at(-1)?.body.HostConfig?.PortBindings ?? {})
      const ports = bindings.flatMap((list) => list?.map(({ HostPort }) => Number(HostPort)) ?? [])
      const port = ports.find((candidate) => taken.includes(candidate))
      if (port === undefined) return
      const message = isNamed
        ? `Bind for 0.0.0.0:${port} failed: port is already allocated`
        : 'failed to listen on TCP socket: address already in use'
      throw new DockerError('server', `start: ${message}`, { facts: { message } })
    },
    removeContainer: async (id: string) => void removed.push(id),
    inspectContainer: async (Id: string) => ({
      Id,
      State: { Running: true },
      // The inspect result also lists the ports that the image only exposes.
      NetworkSettings: {
        Ports: { '8443/tcp': null, '9/udp': [], ...created.at(-1)?.body.HostConfig?.PortBindings },
      },
    }),
    async *logs() {
      yield { stream: 'stdout', data: Buffer.from(line) }
    },
  }
  return { docker: docker as unknown as RelayDocker, created, removed }
}

describe('a relay', () => {
  test('shares the PID namespace of its node, joins its network, and drops other capabilities', () => {
    const { Cmd, Labels, HostConfig, ExposedPorts } = relayContainerConfig(SPEC)
    assert.deepEqual(Cmd, ['172.17.0.2', '7946/tcp', '7946/udp', '80/tcp'])
    assert.equal(Labels?.[RELAY_OF], NODE.id)
    assert.equal(HostConfig?.PidMode, `container:${NODE.id}`)
    assert.equal(HostConfig?.NetworkMode, 'bridge')
    assert.equal(HostConfig?.AutoRemove, true)
    assert.deepEqual(HostConfig?.CapDrop, ['ALL'])
    assert.deepEqual(HostConfig?.PortBindings?.['80/tcp'], [
      { HostPort: '8080', HostIp: '10.0.0.5' },
    ])
    assert.deepEqual(Object.keys(ExposedPorts ?? {}), ['7946/tcp', '7946/udp', '80/tcp'])
  })

  test("takes the proxy's TCP port although the tunnel holds the same number for UDP", async () => {
    const { docker } = fakeEngine({ known: [7840], labels: { 'io.serfnode.helper': 'tunnel' } })
    const ports = [{ use: 'forwarder', container: 7840, protocol: 'tcp' }] as const
    const { published } = await startRelay(docker, { ...SPEC, ports }, never)
    assert.deepEqual(published, { '7840/tcp': [{ HostPort: '7840' }] })
  })

  test('tries the next port when one is taken, and removes the failed attempts', async () => {
    const { docker, created, removed } = fakeEngine({ known: [7946], taken: [7947, 8080] })
    const { id, published } = await startRelay(docker, SPEC, never)
    assert.equal(id, 'relay-3')
    assert.deepEqual(removed, ['relay-1', 'relay-2'])
    assert.deepEqual(published['7946/udp'], [{ HostPort: '7948' }])
    assert.deepEqual(published['80/tcp'], [{ HostPort: '', HostIp: '10.0.0.5' }])
    assert.deepEqual(new Set(created.map(({ name }) => name)), new Set(['web_relay']))
  })

  test('tries other ports when the engine does not name the conflicting one', async () => {
    const { docker } = fakeEngine({ taken: [7946], isNamed: false })
    const { published } = await startRelay(docker, SPEC, never)
    assert.deepEqual(published['7946/tcp'], [{ HostPort: '7947' }])
  })

  test('fails when a port that the user chose is taken, and when its rules cannot be set', async () => {
    const [first, second] = SPEC.ports.map((port) => ({ ...port, host: 7946, fixed: true }))
    const fixed = { ...SPEC, ports: [first, second].filter((port) => port !== undefined) }
    const busy = fakeEngine({ taken: [7946] })
    await assert.rejects(startRelay(busy.docker, fixed, never), /already allocated/)
    assert.deepEqual(busy.removed, ['relay-1'])

    const old = fakeEngine({ line: 'its rules cannot be set: no such table\n' })
    const call = startRelay(old.docker, SPEC, never)
    await assert.rejects(call, { code: 'relay', message: /rules cannot be set: no such table$/ })
    assert.deepEqual(old.removed, ['relay-1'])
  })

  test('reports only its published ports, not those that its image exposes', async () => {
    const published = ['7946/tcp', '7946/udp', '80/tcp']
    const { docker } = fakeEngine()
    const started = await startRelay(docker, SPEC, never)
    assert.deepEqual(Object.keys(started.published), published)
    const running = {
      ...docker,
      listContainers: async () => [
        { Id: 'r', State: 'running', Labels: relayContainerConfig(SPEC).Labels },
      ],
    }
    const relay = await findRelay(running as unknown as RelayDocker, SPEC)
    assert.deepEqual(Object.keys(relay?.published ?? {}), published)
  })

  test('is reused while it runs and forwards the same ports to the same address', async () => {
    const { docker } = fakeEngine()
    const running = (spec: RelaySpec, State = 'running') => ({
      ...docker,
      listContainers: async () => [{ Id: 'r', State, Labels: relayContainerConfig(spec).Labels }],
    })
    const find = (spec: RelaySpec, State?: string) =>
      findRelay(running(spec, State) as unknown as RelayDocker, SPEC)
    assert.equal((await find(SPEC))?.id, 'r')
    assert.equal(await find(SPEC, 'exited'), undefined)
    assert.equal(await find({ ...SPEC, target: '172.17.0.3' }), undefined)
    assert.equal(await find({ ...SPEC, ports: SPEC.ports.slice(1) }), undefined)
    // Host port numbers are not part of the spec's hash.
    const ports = SPEC.ports.map((port) => ({ ...port, host: 9000 }))
    assert.equal((await find({ ...SPEC, ports }))?.id, 'r')
  })
})
