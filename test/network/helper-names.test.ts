import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { startRelay } from '../../src/network/advertise/relay/relay.ts'
import { ownerLabel } from '../../src/network/advertise/relay/relay-container.ts'
import {
  PORT_FORWARDER_NAME,
  removePortForwarder,
} from '../../src/network/tunnel/port-forwarder.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import { createStockedEngine } from '../runtime/stocked-engine.ts'

describe("a container that has a helper's name", () => {
  test('is removed for the tunnel only if it is that helper', async () => {
    const { docker, run, removedBy } = createStockedEngine()
    await run(PORT_FORWARDER_NAME, { [LABEL.helper]: 'tunnel' })
    assert.deepEqual(await removedBy(() => removePortForwarder(docker)), [PORT_FORWARDER_NAME])
    await removePortForwarder(docker)
    await run(PORT_FORWARDER_NAME)
    assert.deepEqual(await removedBy(() => removePortForwarder(docker)), [])
  })

  test('is removed for a relay only if it is a relay', async (t) => {
    const { docker, run, removedBy, failNext } = createStockedEngine()
    const spec = {
      node: { id: 'node', name: 'web', image: 'serfnode' },
      labels: {},
      network: 'bridge',
      target: '192.0.2.2',
      ports: [],
    }
    const failWith = (reason: RegExp) =>
      removedBy(() => assert.rejects(startRelay(docker, spec, t.signal), reason))
    await run('web_relay', { [ownerLabel(undefined)]: 'gone' })
    failNext(new Error('disk failure'))
    assert.deepEqual(await failWith(/disk failure/), [])
    assert.deepEqual(await failWith(/was still in use/), ['web_relay'])
    await run('web_relay')
    assert.deepEqual(await failWith(/another container has the name/), [])
  })
})
