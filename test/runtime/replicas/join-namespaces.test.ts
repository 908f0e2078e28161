import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import { newMemory, trackTasks } from '../../../src/runtime/reconciler/memory.ts'
import { plan } from '../../../src/runtime/reconciler/plan.ts'
import { toReplicaTask } from '../../../src/runtime/replicas/replica-tasks.ts'
import type { Replica } from '../../../src/runtime/replicas/rollout.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { container, spec } from './fixtures.ts'
import { joining } from './joining.ts'

const NOW = 100_000
const vpn = spec({ in_place: true })
const app = joining('vpn', spec({ restart: { policy: 'no' } }))
const newVpn = { ...vpn, version: 'bbbbbbbb' }

const of = (service: string, changes: Partial<ObservedContainer> = {}): ObservedContainer =>
  container(`shop/${service}/1`, 'aaaaaaaa', { id: service, ...changes })
const inside = (owner: string, service: string, changes: Partial<ObservedContainer> = {}) =>
  of(service, { labels: { [LABEL.joins]: owner }, startedAt: 10, ...changes })
const exited = (exitCode: number, finishedAt = 50) =>
  ({ status: 'exited', exitCode, finishedAt }) as const

const planFor = (
  specs: Record<string, ServiceSpec>,
  containers: ObservedContainer[],
  isHealthy = true,
  assignments = {},
) => {
  const replicas = Object.entries(specs).map(
    ([service, spec]): Replica => ({
      project: 'shop',
      service,
      number: 1,
      id: `shop/${service}/1`,
      spec,
      intent: 'run',
    }),
  )
  const context = {
    assignments,
    fetching: new Map(),
    images: new Map(),
    takenNames: new Set<string>(),
    dns: '172.18.255.254',
    logConfig: undefined,
    owners: { replicas, containers, hasStarted: () => true, isReady: () => isHealthy },
  }
  const tasks = replicas.map((replica) => toReplicaTask(replica, context))
  return plan(trackTasks({ tasks, containers, downtimeEndedAt: 0 }, newMemory(), { now: NOW }))
}

/** Such as `create vpn`. */
const steps = (...args: Parameters<typeof planFor>): string[] =>
  planFor(...args).steps.map((step) => {
    const id = step.type === 'remove' ? step.container.taskId : step.task.id
    return `${step.type} ${id.split('/')[1]}`
  })

describe('a replica that joins the namespace of another', () => {
  test('gets no container until the owner runs', () => {
    assert.deepEqual(steps({ app }, []), [])
    assert.deepEqual(steps({ vpn, app }, []), ['create vpn'])
    assert.deepEqual(steps({ vpn, app }, [of('vpn', { status: 'created' })]), ['start vpn'])
  })

  test('is created on the network of the owner, and on no other', () => {
    const [step] = planFor({ vpn, app }, [of('vpn')]).steps
    assert.ok(step?.type === 'create')
    const { body, networks = [] } = step.desired
    assert.equal(body.HostConfig?.NetworkMode, 'container:vpn')
    assert.deepEqual(
      [body.NetworkingConfig, body.HostConfig?.Dns, networks],
      [undefined, undefined, []],
    )
  })

  test('is stopped when the owner has exited or has started again', () => {
    const running = inside('vpn', 'app')
    assert.deepEqual(steps({ vpn, app }, [of('vpn'), running]), [])
    assert.deepEqual(steps({ vpn, app }, [of('vpn', exited(1)), running]), ['stop app'])
    assert.deepEqual(steps({ vpn, app }, [of('vpn', { startedAt: 20 }), running]), ['stop app'])
  })

  test('starts again in the new namespace, whatever its restart policy', () => {
    for (const code of [0, 137]) {
      const containers = [of('vpn', { startedAt: 60 }), inside('vpn', 'app', exited(code))]
      assert.deepEqual(steps({ vpn, app }, containers), ['start app'])
    }
  })

  test('waits at each start for an owner that must be healthy', () => {
    const specs = { vpn, app: joining('vpn', app, 'service_healthy') }
    const containers = [of('vpn', { startedAt: 60 }), inside('vpn', 'app', exited(0))]
    assert.deepEqual(steps(specs, containers, false), [])
    assert.deepEqual(steps(specs, containers, true), ['start app'])
  })

  test('follows its restart policy after an exit of its own, unless the owner may have caused it', () => {
    const state = (changes: Partial<ObservedContainer>) =>
      planFor({ vpn, app }, [of('vpn'), inside('vpn', 'app', changes)]).tasks[1]?.decision.state
    assert.equal(state(exited(0)), 'done')
    assert.equal(state(exited(137)), 'failed')
    assert.equal(state(exited(137, NOW - 100)), 'stopping')
  })

  test('is removed before the owner is replaced, from the end of a chain, and returns after it', () => {
    const specs = { vpn: newVpn, app, probe: joining('app') }
    const old = [of('vpn'), inside('vpn', 'app'), inside('app', 'probe', { startedAt: 20 })]
    assert.deepEqual(steps(specs, old), ['discard probe'])
    assert.deepEqual(steps(specs, old.slice(0, 2)), ['discard app'])
    assert.deepEqual(steps(specs, old.slice(0, 1)), ['create vpn'])
    assert.deepEqual(steps(specs, [of('vpn', { specHash: 'bbbbbbbb' })]), ['create app'])
  })

  test('is removed before an owner that is no longer wanted', () => {
    assert.deepEqual(steps({}, [of('vpn'), inside('vpn', 'app')]), ['remove app'])
    assert.deepEqual(steps({ app }, [of('vpn'), inside('vpn', 'app')]), ['discard app'])
  })

  test('does not hold up an owner whose stop is urgent', () => {
    const containers = [of('vpn', { isUrgent: true }), inside('vpn', 'app')]
    assert.deepEqual(steps({}, containers), ['remove vpn', 'remove app'])
  })

  test('is replaced when a user has removed the container of the owner', () => {
    const containers = [of('vpn', { id: 'second' }), inside('vpn', 'app', exited(0))]
    assert.deepEqual(steps({ vpn, app }, containers), ['create app'])
  })
})

describe('a replica with a replicated volume', () => {
  const web = spec({
    in_place: true,
    replicated: [{ volume: 'shop_files', service: 'vpn', is_shared: true }],
  })

  test('gets no container until the mount on its host is healthy', () => {
    assert.deepEqual(steps({ vpn, web }, [of('vpn')], false), [])
    assert.deepEqual(steps({ vpn, web }, [of('vpn')]), ['create web'])
  })

  test('names the mount once, if the scheduler waits for it too', () => {
    const assignments = { shop: { services: { web: { waitingFor: { 1: ['db', 'vpn'] } } } } }
    const { decision } = planFor({ web }, [], false, assignments).tasks[0]!
    assert.deepEqual(decision.waitingFor, ['db', 'vpn to be healthy'])
  })

  test('is stopped when the mount has restarted, and not while that only lacks its copies', () => {
    assert.deepEqual(steps({ vpn, web }, [of('vpn', { startedAt: 20 }), inside('vpn', 'web')]), [
      'stop web',
    ])
    assert.deepEqual(
      steps({ vpn, web }, [of('vpn', { startedAt: 5 }), inside('vpn', 'web')], false),
      [],
    )
  })
})
