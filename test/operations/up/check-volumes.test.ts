// A laptop deploys through h1, whose previews come from a simulated cluster.
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { previewUp } from '../../../src/host/preview-up.ts'
import {
  advertisedCapabilities,
  capabilityLabels,
} from '../../../src/spec/versions/capabilities.ts'
import { serfnode } from '../../cli/harness.ts'
import { createLaptop, namedHost } from '../../connect/clusters/laptop.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

const IMAGE = {
  Id: 'sha256:1',
  Architecture: 'amd64',
  RepoDigests: [],
  RootFS: { Layers: [] },
  Config: { Labels: {}, Volumes: {}, ExposedPorts: {} },
}

const openCluster = async (
  t: TestContext,
  holders: string[],
  volume = '',
  service = '',
  others = '',
) => {
  const { h1, command, cwd } = await createLaptop(
    t,
    `name: shop
services: { db: { image: app, network_mode: none, volumes: ["data:/data"], ${service} }, ${others} }
volumes:
  data: { name: rows, ${volume} }`,
  )
  const [sim, names] = [createSimulation(3), ['h1', 'h2', 'h3']]
  for (const name of names) sim.host(name).engineLabels = capabilityLabels()
  for (const name of holders) sim.host(name).data.add('rows')
  for (const name of names) sim.host(name).wakeAt = 0
  sim.run(8_000)
  const capabilities = advertisedCapabilities(capabilityLabels())
  h1.placement['hosts'] = names.map((name) => namedHost(name, { capabilities }))
  Object.assign(h1.docker, { inspectImage: async () => IMAGE })
  h1.answers['/v1/images/resolve'] = { images: [], architectures: ['amd64'] }
  const sent = () => JSON.parse(h1.posts.at(-1)!.replace(/^\S+/, '')).services
  h1.answers['/v1/projects/shop/preview'] = {
    toJSON: () => {
      const { table, view } = sim.host('h1')
      return previewUp({ table, view: view!, services: [] }, 'shop', { services: sent() }, {})
    },
  }
  h1.answers['/v1/projects/shop/up'] = {
    toJSON: () => {
      sim.up('h1', sent())
      sim.run(8_000)
      return { services: [] }
    },
  }
  return {
    command,
    upOnH1: () => serfnode(['up'], { cwd, docker: h1.context().docker }),
    hostsOfDb: () => names.filter((name) => sim.host(name).containers.size > 0),
  }
}

describe('a volume that several hosts have from before the cluster', () => {
  test('is not chosen by whichever host answers, but by the user, once', async (t) => {
    const { command, upOnH1, hostsOfDb } = await openCluster(t, ['h1', 'h3'])
    for (const line of ['up', 'up --yes', 'up --dry-run', 'compose run db']) {
      const { code, stderr } = await command(`-c shop ${line}`)
      assert.match(stderr, /compose.yaml:4:\d+: volumes.data: rows is on h1 and h3/)
      assert.match(stderr, /h1: -H ssh:\/\/root@h1\n.*h3: -H ssh:\/\/root@h3\n/)
      assert.deepEqual([code > 0, hostsOfDb()], [true, []])
    }
    await upOnH1()
    assert.deepEqual([(await command('-c shop up')).code, hostsOfDb()], [0, ['h1']])
  })

  test('is refused too if a global service shares it with the database', async (t) => {
    const backup =
      'backup: { image: app, network_mode: none, volumes: ["data:/data:ro"], deploy: {mode: global} }'
    const { command, hostsOfDb } = await openCluster(t, ['h1', 'h3'], '', '', backup)
    assert.match((await command('-c shop up')).stderr, /rows is on h1 and h3/)
    assert.deepEqual(hostsOfDb(), [])
  })

  test('is no obstacle to a global service', async (t) => {
    const { command, hostsOfDb } = await openCluster(t, ['h1', 'h3'], '', 'deploy: {mode: global}')
    const { stderr } = await command('-c shop up')
    assert.deepEqual(hostsOfDb(), ['h1', 'h2', 'h3'], stderr)
  })
})

describe('an external volume', () => {
  test('may be on another host than the one that takes the command', async (t) => {
    const { command, hostsOfDb } = await openCluster(t, ['h3'], 'external: true')
    const { stderr } = await command('-c shop up')
    assert.deepEqual(hostsOfDb(), ['h3'], stderr)
  })

  for (const [situation, holders, service] of [
    ['no host has it', [], ''],
    ["it is gone from this engine, and still in this host's record", ['h1'], ''],
    ['a global service would get an empty one here', ['h3'], 'deploy: {mode: global}'],
  ] as const)
    test(`is missing if ${situation}`, async (t) => {
      const { command, hostsOfDb } = await openCluster(t, [...holders], 'external: true', service)
      assert.match((await command('-c shop up')).stderr, /there is no volume rows/)
      assert.deepEqual(hostsOfDb(), [])
    })
})
