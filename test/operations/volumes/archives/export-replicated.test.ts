import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { toCopiedName } from '../../../../src/spec/service/copied-paths.ts'
import { setOf } from './manifests.ts'
import { openArchiveCluster, tarOf } from './stocked-archives.ts'

const COPY = 'shop_files.copy.1'

const open = async (t: TestContext) => {
  const cluster = await openArchiveCluster(t)
  await cluster.docker.createVolume(COPY)
  cluster.records.push({
    name: COPY,
    host: 'h1',
    project: 'shop',
    service: 'files-copy',
    state: 'used',
  })
  return cluster
}

describe('a replicated volume', () => {
  test('is exported by its name, through the mount of a host, with a warning of what any of its users has besides', async (t) => {
    const { succeed, stock, sets, routes, helpers, exported } = await open(t)
    await stock('h1', 'shop/db', 'shop_data')
    await stock('h1', 'shop/web', 'shop_cache')
    const set = setOf({ name: 'shop_files', service: 'shop/app', labels: {} })
    sets.sets.push({ ...set, services: ['shop/app', 'shop/web'], host: 'h2', replicated: 'files' })
    const asked: string[] = []
    const snapshot = routes['/v1/volumes/snapshot-set']!
    routes['/v1/volumes/snapshot-set'] = ({ volumes, ...request }, closed) => {
      asked.push(`${request.self} ${volumes}`)
      return snapshot({ ...request, volumes: volumes.map(toCopiedName) }, closed)
    }
    helpers.run = ({ Config, HostConfig }) =>
      HostConfig.Mounts![0]!.Type === 'bind' ? '' : tarOf('.', Config.Entrypoint!.at(-1)!)
    assert.match(
      await succeed('volume export shop_files -o a.tar'),
      /lacks the volume shop_cache; for all .* export shop\/web/,
    )
    assert.deepEqual(
      [asked, exported()],
      [['h2 /run/serfnode/volumes/shop_files/live/data/'], ['.']],
    )
  })

  test('is not exported while nothing has mounted it', async (t) => {
    const { refuses } = await open(t)
    for (const name of ['shop_files', 'shop'])
      await refuses(
        `volume export ${name} -o a.tar`,
        /no running service has mounted it.*serfnode up/s,
      )
  })

  test('is not exported from one host', async (t) => {
    const { refuses } = await open(t)
    await refuses(
      'volume export shop_files --on h1 -o a.tar',
      /the same on all hosts.*remove --on/s,
    )
  })

  test('has no copy that can be exported, replaced or removed by itself', async (t) => {
    const { refuses, save } = await open(t)
    save(await tarOf('.', 'rows'))
    await refuses(`volume export ${COPY} -o b.tar`, /export shop_files instead/)
    await refuses('volume export a;b.copy.1 -o b.tar', /export 'a;b' instead/)
    await refuses(`volume import ${COPY} a.tar`, /import shop_files instead/)
    await refuses(`volume rm ${COPY} --yes`, /remove x-serfnode.replicated/)
  })
})
