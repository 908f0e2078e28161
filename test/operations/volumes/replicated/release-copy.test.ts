import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import {
  requireCopies,
  requireIdleCopies,
} from '../../../../src/operations/volumes/replicated/retire-copies.ts'
import { parseCopyName } from '../../../../src/spec/service/volume-copies.ts'
import { currentHost } from '../../../cli/stocked-cluster.ts'

import { FIRST, openCluster, SECOND, VOLUME } from './stocked-copies.ts'

const PLAIN_USER = { placement: { volumes: [VOLUME], constraints: [] } }

describe('a replicated volume that becomes plain', () => {
  const COPIES = [
    { host: 'h1', name: FIRST, number: 1 },
    { host: 'h2', name: SECOND, number: 2 },
  ]
  const open = async (t: TestContext, copies = COPIES) => {
    const cluster = await openCluster(t)
    for (const { host, name } of copies) await cluster.stockFiles(host as 'h1', name)
    const release = (web = PLAIN_USER) => cluster.change({ type: 'release', copies }, web)
    const listImports = () => cluster.posts.filter((each) => each.endsWith('import-set'))
    const listRoles = () => [...cluster.files].map((name) => parseCopyName(name)?.role ?? name)
    return { ...cluster, release, listImports, listRoles }
  }

  test('is made of a whole copy, and the other copy is set aside', async (t) => {
    const { release, copies, listImports, listRoles, routes, records } = await open(t)
    const forgotten: string[] = []
    routes['/v1/volumes/forget'] = ({ volumes }) =>
      void forgotten.push(...volumes.map(({ name }: { name: string }) => name))
    records.push({ name: 'blog_files.copy.1', host: 'h1' })
    copies.whole = [2]
    await release()
    assert.deepEqual(listImports(), ['h2 /v1/volumes/import-set'])
    assert.deepEqual(listRoles(), ['incoming', 'superseded'])
    assert.deepEqual(forgotten, [FIRST, SECOND])
  })

  test('is made on the host where its users can run', async (t) => {
    const web = { project: 'shop', service: 'web', host: 'h2' }
    const strangers = [{ project: 'blog' }, { service: 'db' }].map((each) => ({
      ...web,
      host: 'h1',
      name: 'other',
      ...each,
    }))
    const arrangements: ((cluster: Awaited<ReturnType<typeof open>>) => unknown)[] = [
      ({ view }) => Object.assign(view, { volumes: [...strangers, { ...web, name: 'own' }] }),
      ({ view }) => Object.assign(view, { volumes: [], replicas: [...strangers, web] }),
      ({ view, routes }) => {
        const accept = routes['/v1/volumes/import-set']!
        view.volumes = []
        routes['/v1/volumes/import-set'] = (request, closed) =>
          request.self === 'h1' ? assert.fail('no match') : accept(request, closed)
      },
    ]
    for (const arrange of arrangements) {
      const cluster = await open(t)
      arrange(cluster)
      await cluster.release({ placement: { ...PLAIN_USER.placement, has_folder: true } } as never)
      assert.deepEqual(cluster.listImports(), ['h2 /v1/volumes/import-set'])
    }
  })

  test('is refused while its users still run if no copy is whole, or can be read', async (t) => {
    const { release, copies, refuses, h2 } = await open(t)
    copies.whole = []
    await refuses(release, /no copy of shop_files has all its files/)
    h2.docker.listImages = async () => []
    await refuses(release, /h2 no longer has the image/)
  })

  test('passes over a copy that has been deleted', async (t) => {
    const { release, h1, listImports } = await open(t)
    await h1.docker.removeVolume(FIRST)
    await release()
    assert.deepEqual(listImports(), ['h2 /v1/volumes/import-set'])
  })

  test('keeps its files whichever step fails', async (t) => {
    for (let after = 0; ; after++) {
      const { release, fault, files, listImports } = await open(t)
      fault.after = after
      if (!(await release().then(() => false, Boolean))) return assert.ok(after > 8)
      assert.ok(files.has(FIRST))
      assert.ok(files.has(SECOND) || listImports().length === 1)
    }
  })

  test('keeps the plain volume if a killed up had not moved its files', async (t) => {
    const { release, copies, stockFiles, files, listImports, refuses } = await open(t, [COPIES[0]!])
    Object.assign(copies, { whole: [], phase: 'empty' })
    await refuses(release, /no copy of shop_files has all its files/)
    await stockFiles('h1', VOLUME)
    await release()
    assert.deepEqual([files.has(VOLUME), listImports()], [true, []])
  })

  test('does not take an emptied plain volume for its files', async (t) => {
    const { release, stockFiles, listImports } = await open(t, [COPIES[0]!])
    await stockFiles('h1', VOLUME)
    await release()
    assert.deepEqual(listImports(), ['h1 /v1/volumes/import-set'])
  })
})

describe('the copies of a volume that an archive replaces', () => {
  const copy = { name: FIRST, host: 'h1' }
  const placement = (changes: object) =>
    ({
      hosts: [currentHost('h1'), currentHost('h2', { state: 'gone' })],
      volumes: [copy, { name: 'blog_files.copy.1', host: 'h2' }],
      replicas: [{ project: 'blog', copy_of: 'blog_files' }, { project: 'shop' }],
      ...changes,
    }) as never

  test('are only those of that volume', () => {
    assert.deepEqual(requireIdleCopies(placement({}), [VOLUME]), [copy])
  })

  test('must all be reachable, and not deployed', () => {
    assert.throws(() => requireCopies(placement({}), ['blog_files']), /h2 is away with a copy/)
    const replicas = [{ project: 'shop', copy_of: VOLUME }]
    assert.throws(
      () => requireIdleCopies(placement({ replicas }), [VOLUME]),
      /while it is deployed/,
    )
  })
})
