import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertNoRivalVolumes } from '../../../src/operations/deploy/machines/rival-volumes.ts'

const machine = (at: string, name: string) => {
  const volumes = [
    { Name: name, Labels: { 'com.docker.compose.project': 'shop' } },
    { Name: 'unrelated', Labels: {} },
  ]
  return { facts: { at, docker: 'usable' }, docker: { listVolumes: async () => volumes } } as never
}

test("a new cluster is refused if two machines have the same project's volume", async () => {
  const bare = { facts: { at: 'c', docker: 'missing' } } as never
  await assertNoRivalVolumes([machine('a', 'shop_data'), machine('b', 'shop_uploads'), bare])
  await assert.rejects(
    assertNoRivalVolumes([machine('a', 'shop_data'), machine('b', 'shop_data')]),
    /outdated data: shop_data is on a and b$/,
  )
})
