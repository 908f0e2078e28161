import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createDetailsFollower } from '../../../src/cluster/catalog/consul/follow-details.ts'
import { untilEqual } from '../../support/eventually.ts'
import { listedMember } from './random.ts'

test('details are fetched once for each digest, again after a bad answer, and end with their member', async (context) => {
  const stop = new AbortController()
  context.after(() => stop.abort())
  const catalog = createCatalog({ self: 'me' })
  const answers = [[80], ['x'], [81]].map((ports) => ({ labels: {}, ports }))
  const asked: string[] = []
  const fetch = async ({ name }: { name: string }) => answers[asked.push(name) - 1]
  const follower = createDetailsFollower({ catalog, fetch, signal: stop.signal })
  const ports = () => [...follower.snapshot().values()].flatMap((details) => details.ports)
  const tagged = (details: string) => listedMember(1, { tags: { details } })
  void follower.run()
  assert.equal(follower.isComplete(), false)
  catalog.apply([tagged('a'), listedMember(2)])
  await untilEqual(() => [ports(), follower.isComplete()], [[80], true])
  catalog.apply([tagged('b'), listedMember(2)])
  await untilEqual(ports, [81])
  catalog.apply([listedMember(2)])
  await untilEqual(ports, [])
  assert.deepEqual(asked, ['web-1', 'web-1', 'web-1'])
})
