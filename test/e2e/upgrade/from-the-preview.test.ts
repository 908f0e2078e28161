// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  testCluster,
  untilMembers,
  untilResolved,
} from '../../support/cluster.ts'
import { docker, inspect, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { untilEqual } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { untilChild } from '../../support/node.ts'
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'

const WRITE = 'echo row >> /data/rows; echo row >> /named/rows; echo written; exec sleep 1d'

describe('nodes of the first release', () => {
  const cluster = testCluster('released')
  const old = `${cluster.cluster}-old`
  const data = `${cluster.cluster}-data`
  const yml = JSON.stringify({
    serfnode: { role: 'db' },
    children: { db: { image: data, init: true, volumes: [`${cluster.cluster}-named:/named`] } },
  })
  const db = cluster.child('db', 'db')
  let release: Release | undefined

  const rows = async (folder: string): Promise<number> =>
    (await inside(db, 'cat', `${folder}/rows`)).split('\n').length
  const volumes = async (): Promise<string[]> =>
    (await inspect(db)).Mounts.flatMap(({ Destination, Name }: Record<string, string>) =>
      Destination === '/data' || Destination === '/named' ? [Name] : [],
    ).sort()

  before(async () => {
    release = await buildRelease(RELEASES.nodes, old)
    const id = await docker('create', '--label', `${TEST_LABEL}=${cluster.cluster}`, BASE)
    const command = JSON.stringify(['sh', '-c', WRITE])
    await docker('commit', '-c', 'VOLUME /data', '-c', `CMD ${command}`, id, data)
    await docker('rm', id)
    await cluster.start('db', { yml, image: old })
    await cluster.start('web', { role: 'web', image: old })
    await untilMembers(cluster.container('web'), 2)
    await untilChild(cluster.container('db'), 'db', { state: 'running' })
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await tryDocker(['rmi', '-f', data])
    await release?.remove()
  })

  test('accept nodes of this version, and both resolve each other by name', async () => {
    const api = await cluster.start('api', { role: 'api' })
    await untilMembers(api, 3)
    const web = cluster.container('web')
    await untilResolved(api, 'db', await containerAddress(cluster.container('db')))
    await untilResolved(web, 'api', await containerAddress(api))
    assert.deepEqual(await untilMembers(web, 3), await untilMembers(api, 3))
    const query = ['query', 'where', '{"role": "api"}', '--timeout', '60']
    const answers = await inside(web, 'serfnode', ...query)
    assert.match(answers, /"role":"api"/)
  })

  test('are replaced by nodes of this version, whose children keep their data', async () => {
    const untilRows = (count: number) =>
      untilEqual(async () => [await rows('/data'), await rows('/named')], [count, count])
    await untilRows(1)
    const before = await volumes()
    assert.equal(before.length, 2)
    await docker('rm', '-f', cluster.container('db'))
    const node = await cluster.start('db', { yml })
    await untilRows(2)
    assert.deepEqual(await volumes(), before)
    await untilResolved(cluster.container('web'), 'db', await containerAddress(node))
  })
})
