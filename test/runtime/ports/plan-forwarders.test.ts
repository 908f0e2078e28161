import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerSummary } from '../../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { DesiredPorts } from '../../../src/runtime/ports/desired-ports.ts'
import type { PortForwarder } from '../../../src/runtime/ports/forwarder-container.ts'
import { explainFailure, openForwarder } from '../../../src/runtime/ports/open-forwarder.ts'
import { planForwarders } from '../../../src/runtime/ports/plan-forwarders.ts'
import { listed } from '../networks/fixtures.ts'
import { desired, forwarder, port, ROUTER, range, running } from './fixtures.ts'

/** Each forwarder as `FIRST+COUNT`. */
const plan = (
  changes: Partial<DesiredPorts>,
  containers: ContainerSummary[] = [],
  refused: number[] = [],
) => {
  const context = { containers, projects: ['shop'], router: ROUTER, refused: new Set(refused) }
  const { kept, obsolete, missing } = planForwarders([desired(changes)], context)
  const format = (forwarders: readonly PortForwarder[]): string =>
    forwarders.map(({ run }) => `${run.published ?? 'any'}+${run.count}`).join(' ')
  return { kept: format(kept), obsolete: format(obsolete), missing: format(missing) }
}

describe('the forwarders of a service', () => {
  const existing = [running(forwarder(port(8080, 80)))]

  test('are one for a range, and one each for a few neighbors', () => {
    const ports = [...range(80, 2), ...range(10_000, 1_000)]
    assert.equal(plan({ ports }).missing, '80+1 81+1 10000+1000')
  })

  test('are one for a range whose host ports Docker chooses', () => {
    const ports = range(80, 10).map(({ published: _, ...rest }) => rest)
    assert.equal(plan({ ports }).missing, 'any+10')
  })

  test('stay when their range grows, and are replaced when it shrinks', () => {
    const held = [running(forwarder(port(100), 10))]
    assert.deepEqual(plan({ ports: range(100, 11) }, held), {
      kept: '100+10',
      obsolete: '',
      missing: '110+1',
    })
    assert.deepEqual(plan({ ports: range(100, 9) }, held), {
      kept: '',
      obsolete: '100+10',
      missing: '100+9',
    })
  })

  test('leave out of a range the one port that is taken', () => {
    assert.equal(plan({ ports: range(100, 11) }, [], [105]).missing, '100+5 105+1 106+5')
  })

  test('stay through an update, but not when they have stopped or lead elsewhere', () => {
    assert.equal(plan({ version: 'v2' }, existing).kept, '8080+1')
    const replaced = { kept: '', obsolete: '8080+1', missing: '8080+1' }
    assert.deepEqual(plan({ link: '240.77.0.2' }, existing), replaced)
    const stopped = existing.map((container) => ({ ...container, State: 'exited' as const }))
    assert.deepEqual(plan({}, stopped), replaced)
  })

  test('are replaced when the router has another address', () => {
    const stale = running({ ...forwarder(port(8080, 80)), router: '172.30.127.255' })
    assert.deepEqual(plan({}, [stale]), { kept: '', obsolete: '8080+1', missing: '8080+1' })
  })

  test('give way to a replica that publishes its own ports only once its container exists', () => {
    const replica = (version: string) =>
      listed('web', { [LABEL.replica]: 'shop/web/1', [LABEL.spec]: version })
    assert.equal(plan({ owner: 'replica' }).missing, '')
    assert.equal(plan({ owner: 'replica' }, [...existing, replica('v0')]).kept, '8080+1')
    assert.equal(plan({ owner: 'replica' }, [...existing, replica('v1')]).obsolete, '8080+1')
  })

  test('are left alone if the host does not know their project', () => {
    const other = running({ ...forwarder(port(9090)), service: 'blog/web' })
    assert.equal(plan({}, [other]).obsolete, '')
  })
})

describe('a forwarder that does not start', () => {
  test('names the port of its range that is taken', () => {
    const message =
      'Error starting userland proxy: listen tcp4 0.0.0.0:105: bind: address already in use'
    assert.deepEqual(explainFailure(message, forwarder(port(100), 10)), {
      reason: 'port 105 is taken by another program',
      port: 105,
    })
  })

  test('blames no other program for a port that the engine has reserved, and tries again', () => {
    const message = 'Bind for 0.0.0.0:80 failed: port is already allocated'
    const { reason, isTransient } = explainFailure(message, forwarder(port(80)))
    assert.match(reason, /^port 80 is reserved by Docker/)
    assert.equal(isTransient, true)
  })

  test('is tried again without a report if the engine restarts meanwhile', async () => {
    const docker = {
      createContainer: async () => ({ Id: 'a' }),
      startContainer: () => Promise.reject(new DockerError('closed', 'the engine has gone')),
      removeContainer: async () => {},
    }
    const failure = await openForwarder(docker as never, forwarder(port(80)), 'serfnode')
    assert.equal(failure?.isTransient, true)
  })

  test('names the address that its host lacks', () => {
    const message = 'listen tcp4 192.0.2.1:80: bind: cannot assign requested address'
    const failure = explainFailure(message, forwarder(port(80, 80, { address: '192.0.2.1' })))
    assert.equal(failure.absentAddress, '192.0.2.1')
  })
})
