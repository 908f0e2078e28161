// `answers/` has what the released versions answered: their own router, and their view of a simulated
// cluster in which h1 has the data of shop/db and is drained.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { createHostClient } from '../../../src/connect/api/host-client.ts'
import { NodeError, type RequestFailure } from '../../../src/connect/api/node-error.ts'
import { ignoreMissingRoute } from '../../../src/connect/legacy/missing-routes.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { describeError } from '../../../src/lib/errors.ts'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { fakeBridge } from '../fake-bridge.ts'

type Failures = Record<string, RequestFailure>

type Answers = { hosts: PlacementView; refusals: Failures; promotions?: Failures }

const answersOf = (version: string): Answers =>
  JSON.parse(readFileSync(new URL(`answers/${version}.json`, import.meta.url), 'utf8'))

const connect = ({ hosts, refusals }: Answers) => {
  const execStream = fakeBridge(({ path }) => {
    const refusal = refusals[path]
    if (refusal) throw new NodeError(refusal)
    return path === '/v1/hosts' ? hosts : {}
  })
  return createHostClient({ execStream } as unknown as Docker, 'node', new AbortController().signal)
}

describe('the hosts and replicas of an older node', () => {
  for (const version of ['1.0.0', '1.1.0', '1.9.4'])
    test(`of ${version} get the code of a replica that stays with its data, and nothing else`, async () => {
      const answers = answersOf(version)
      const replicas = [{ ...answers.hosts.replicas[0], stuck_code: 'held-by-data' }]
      assert.deepEqual(await connect(answers).hosts(), { ...answers.hosts, replicas })
    })

  test('get no code for another sentence, and keep the code that a node has sent', async () => {
    const { hosts, refusals } = answersOf('1.9.4')
    const db = hosts.replicas[0]!
    const replicas = [
      { ...db, stuck: 'waits for h1, which has its data' },
      { ...db, stuck_code: 'other' },
    ]
    const client = connect({ hosts: { ...hosts, replicas }, refusals })
    assert.deepEqual((await client.hosts()).replicas, replicas)
  })
})

test('a promotion that 1.9.4 refuses gets a code only if too few hosts are up', async () => {
  const { hosts, promotions = {} } = answersOf('1.9.4')
  const codeOf = async (refusal: RequestFailure) => {
    const client = connect({ hosts, refusals: { '/v1/volumes/promote': refusal } })
    const error = await client.post('/v1/volumes/promote', {}).catch((error) => error)
    assert.equal(describeError(error), refusal.detail)
    return error.failure.reason_code
  }
  assert.equal(await codeOf(promotions['failover']!), 'minority')
  assert.equal(await codeOf(promotions['on_cut']!), 'no-majority')
  assert.equal(await codeOf(promotions['not lost']!), undefined)
  assert.equal(await codeOf({ ...promotions['on_cut']!, reason_code: 'other' }), 'other')
})

describe('a route that a node lacks', () => {
  test('is refused with what the node is too old for', async () => {
    const client = connect(answersOf('1.0.0'))
    await assert.rejects(client.get('/v1/alerts'), {
      code: 'conflict',
      message: 'the Serfnode on this host is too old for alerts',
      facts: { hint: 'update h1 with: serfnode upgrade h1' },
    })
    await assert.rejects(client.post('/v1/alerts/test'), /too old for alerts/)
    await assert.rejects(client.get('/v1/jobs'), /too old for schedules/)
    await assert.rejects(client.post('/v1/settings', {}), /too old for shared settings/)
    await assert.rejects(client.get('/v1/releases'), /older version, and keeps no history/)
    await assert.rejects(client.post('/v1/projects/shop/place'), /h1 is too old for compose run/)
    await assert.rejects(client.post('/v1/projects/shop/files'), /too old to change them/)
    await assert.rejects(connect(answersOf('1.1.0')).get('/v1/risks'), /too old to list/)
  })

  test('is not blamed on the age of a node whose version has it', async () => {
    const { refusals } = answersOf('1.0.0')
    const client = connect({ hosts: answersOf('1.1.0').hosts, refusals })
    await assert.rejects(client.get('/v1/alerts'), /there is no \/v1\/alerts/)
  })

  test('can be ignored, unlike any other failure', async () => {
    const { hosts, refusals } = answersOf('1.0.0')
    const busy = { status: 503, code: 'busy', detail: 'too busy' }
    const client = connect({ hosts, refusals: { ...refusals, '/v1/jobs': busy } })
    assert.equal(await client.get('/v1/settings').catch(ignoreMissingRoute), undefined)
    await assert.rejects(client.get('/v1/jobs').catch(ignoreMissingRoute), /too busy/)
  })
})
