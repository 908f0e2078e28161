import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { DockerNetwork } from '../../../src/drivers/docker/api/networks.ts'
import type { ContainerSummary } from '../../../src/drivers/docker/container-types.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { desiredNetworks } from '../../../src/runtime/networks/desired-networks.ts'
import { planNetworks } from '../../../src/runtime/networks/plan-networks.ts'
import type { ServiceAssignment } from '../../../src/runtime/replicas/assignments.ts'
import type { NetworkDefinition } from '../../../src/spec/service/networking.ts'
import { assigned, assignment, attachment, created, definition, listed, NAME } from './fixtures.ts'

const desire = (...services: ServiceAssignment[]) =>
  desiredNetworks({ shop: { services: Object.fromEntries(services.entries()) } })

const on = (changes: Partial<NetworkDefinition>): ServiceAssignment => {
  const network = definition(changes)
  const networks = { [network.name]: assigned({ definition: network }) }
  return assignment({ attachments: [attachment({ network })] }, { networks })
}

const EXISTING = desire(assignment()).map(created)
const REPLICA = listed('web', { [LABEL.replica]: 'shop/web/1' })
const ROUTER = listed('router', { [LABEL.helper]: 'router' })
const VISITOR = listed('visitor', {})

const plan = (
  services: ServiceAssignment[],
  networks: DockerNetwork[],
  containers: ContainerSummary[] = [],
  isKnown = true,
) => {
  const isKnownProject = (project: string): boolean => isKnown && project === 'shop'
  const result = planNetworks(
    desire(...services),
    { networks, containers },
    isKnownProject,
    () => undefined,
  )
  return {
    steps: result.steps.map(({ type, name }) => `${type} ${name}`),
    kept: [...result.kept.keys()],
    evicted: [...result.evicted],
    problem: [...result.pending.values()].join(''),
  }
}
const IDLE = { steps: [], kept: [], evicted: [], problem: '' }

describe('the desired networks', () => {
  test('have the layout of the cluster, and what else the file says about the subnet', () => {
    const ipam = { config: [{ subnet: '10.1.0.0/24', aux_addresses: { nas: '10.1.0.5' } }] }
    assert.deepEqual(desire(on({ ipam }))[0]?.options.ipam?.Config, [
      {
        Subnet: '10.1.0.0/24',
        Gateway: '10.1.0.1',
        IPRange: '10.1.0.192/27',
        AuxiliaryAddresses: { nas: '10.1.0.5' },
      },
    ])
  })

  test('keep their hash, since an upgrade would otherwise replace every container on them', () => {
    const ipam = { config: [{ subnet: '10.1.0.0/24', aux_addresses: { nas: '10.1.0.5' } }] }
    const changes = { ipam, internal: true, attachable: true, labels: { a: 'b' } }
    const networks = desire(assignment(), on(changes), on({ ...changes, scope: 'host' }))
    assert.deepEqual(
      networks.map(({ configHash }) => configHash),
      ['4c53e5000d1394a6', 'f7a47c911ff92d01', '610a222fbe6efd75'],
    )
  })

  test('exclude external networks of the host, and those of services that are elsewhere or deleted', () => {
    const elsewhere = assignment({}, { numbers: [] })
    const deleted = assignment({}, { needsNetworks: true, deletion: 'later' })
    assert.deepEqual(desire(on({ scope: 'host', external: true }), elsewhere, deleted), [])
  })
})

describe('the plan for Docker networks', () => {
  test('creates a missing network, and keeps one that exists as desired', () => {
    assert.deepEqual(plan([assignment()], []), { ...IDLE, steps: [`create ${NAME}`] })
    assert.deepEqual(plan([assignment()], EXISTING), { ...IDLE, kept: [NAME] })
  })

  test('does not create a network that is unusable on this host', () => {
    const networks = { [NAME]: assigned({ isUnusable: true, problem: 'it overlaps the LAN' }) }
    assert.deepEqual(plan([assignment({}, { networks })], []), {
      ...IDLE,
      problem: 'it overlaps the LAN',
    })
  })

  test('keeps a network when another project takes over its definition', () => {
    const labels = { 'com.docker.compose.project': 'blog' }
    assert.deepEqual(plan([on({ labels })], EXISTING), { ...IDLE, kept: [NAME] })
  })

  test('keeps a network while one of its services still wants it as it is', () => {
    const services = [assignment(), on({ internal: true })]
    assert.deepEqual(plan(services, EXISTING, [REPLICA]), { ...IDLE, kept: [NAME] })
  })

  test('removes an unwanted network after its replicas, the router and any visitor have left', () => {
    assert.deepEqual(plan([], EXISTING, [REPLICA, ROUTER]), { ...IDLE, kept: [NAME] })
    assert.deepEqual(plan([], EXISTING, [ROUTER]), IDLE)
    assert.deepEqual(plan([], EXISTING, [VISITOR]), IDLE)
    const stopped = listed('visitor', {}, { status: 'exited' })
    assert.deepEqual(plan([], EXISTING, [stopped]), { ...IDLE, steps: [`remove ${NAME}`] })
  })

  test('removes nothing of a project whose state has not arrived', () => {
    assert.deepEqual(plan([], EXISTING, [], false), { ...IDLE, kept: [NAME] })
  })

  test('empties a changed network before it removes it', () => {
    const changed = [on({ internal: true })]
    assert.deepEqual(plan(changed, EXISTING, [REPLICA, ROUTER]), { ...IDLE, evicted: ['web'] })
    assert.deepEqual(plan(changed, EXISTING), { ...IDLE, steps: [`remove ${NAME}`] })
  })

  test('empties an unwanted network whose subnet a renamed one needs', () => {
    const renamed = [on({ name: 'shop_front' })]
    assert.deepEqual(plan(renamed, EXISTING, [REPLICA]), { ...IDLE, evicted: ['web'] })
  })

  test('creates no network on the subnet that a changed one has yet to give up', () => {
    const layout = { ...assigned().layout, subnet: '10.2.0.0/24' }
    const moved = assignment({}, { networks: { [NAME]: assigned({ layout }) } })
    const services = [moved, on({ name: 'shop_front' })]
    assert.deepEqual(plan(services, EXISTING, [REPLICA]), { ...IDLE, evicted: ['web'] })
    assert.deepEqual(plan(services, []).steps, [`create ${NAME}`, 'create shop_front'])
  })

  test('stops nothing for a change that a replica of an unknown project prevents', () => {
    const stray = listed('stray', { [LABEL.replica]: 'blog/web/1' })
    const { problem, ...rest } = plan([on({ internal: true })], EXISTING, [REPLICA, stray])
    assert.match(problem, /is in use by stray/)
    assert.deepEqual(rest, { steps: [], kept: [NAME], evicted: [] })
  })

  test('stops nothing for a change that a container of the user prevents', () => {
    const { problem, ...rest } = plan([on({ internal: true })], EXISTING, [REPLICA, VISITOR])
    assert.match(problem, /has changed .* docker network disconnect shop_default visitor$/)
    assert.deepEqual(rest, { steps: [], kept: [NAME], evicted: [] })
  })

  test('replaces a network of Compose only if it is unused, and never one of the user', () => {
    const ofCompose = EXISTING.map((network) => ({ ...network, Labels: definition().labels }))
    assert.deepEqual(plan([assignment()], ofCompose).steps, [`remove ${NAME}`])
    assert.match(plan([assignment()], ofCompose, [VISITOR]).problem, /up --take-over/)
    const ofUser = plan(
      [assignment()],
      EXISTING.map((network) => ({ ...network, Labels: {} })),
    )
    assert.deepEqual(ofUser.steps, [])
    assert.match(ofUser.problem, /external: true/)
  })
})
