import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { createHostClient } from '../../../src/connect/api/host-client.ts'
import { NodeError } from '../../../src/connect/api/node-error.ts'
import { splitAdvice } from '../../../src/connect/legacy/advice-in-sentences.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { describeError } from '../../../src/lib/errors.ts'
import { formatAdvice } from '../../../src/lib/steps.ts'
import { fakeBridge } from '../fake-bridge.ts'

const PREFIX = 'serfnode -c shop'
const SENTENCE =
  'h1 is not lost; to lose nothing: serfnode move shop/db h2; to go back, add: --copy c'
const AIMED = SENTENCE.replace('serfnode', PREFIX)

const connect = (answer: () => unknown) =>
  createHostClient(
    { execStream: fakeBridge(answer) } as unknown as Docker,
    'node',
    new AbortController().signal,
  )

describe('the advice in a sentence of an older node', () => {
  test('reads as before, with the cluster in its commands', () => {
    assert.equal(formatAdvice(splitAdvice(SENTENCE)), SENTENCE)
    assert.equal(formatAdvice(splitAdvice(SENTENCE), PREFIX), AIMED)
  })

  test('stays as it is if it is for one machine, or is no plain command', () => {
    for (const sentence of [
      'it is gone; run on another host: serfnode host add ADDRESS',
      'it has exited; the log says: serfnode up && rm -r /',
    ])
      assert.equal(formatAdvice(splitAdvice(sentence), PREFIX), sentence)
  })

  test('becomes the steps of a refusal', async () => {
    const client = connect(() => {
      throw new NodeError({ status: 409, code: 'conflict', detail: SENTENCE })
    })
    const error = await client.post('/v1/volumes/promote', {}).catch((thrown: unknown) => thrown)
    assert.equal(describeError(error, PREFIX), AIMED)
  })

  test('becomes the steps of a replica', async () => {
    const { replicas } = await connect(() => ({
      hosts: [],
      replicas: [{ stuck: SENTENCE }],
    })).hosts()
    assert.equal(
      formatAdvice({ text: replicas[0]!.stuck!, steps: replicas[0]!.steps }, PREFIX),
      AIMED,
    )
  })

  test('becomes the steps of a standby copy', async () => {
    const custody = { moves: [], standbys: [{ obstacle: SENTENCE }] }
    const placement = await connect(() => ({ hosts: [], replicas: [], custody })).hosts()
    const { obstacle = '', steps } = placement.custody!.standbys[0]!
    assert.equal(formatAdvice({ text: obstacle, steps }, PREFIX), AIMED)
  })

  test('becomes the steps of a service that up waits for', async () => {
    const client = connect(() => Readable.from([{ services: [{ trouble: { reason: SENTENCE } }] }]))
    const states = await Readable.from(client.follow('/v1/projects/shop/up')).toArray()
    const { reason, steps } = states[0].services[0].trouble
    assert.equal(formatAdvice({ text: reason, steps }, PREFIX), AIMED)
  })
})
