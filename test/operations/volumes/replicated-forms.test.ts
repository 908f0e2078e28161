import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { requireHost } from '../../../src/connect/nodes/find-host.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { createProgress } from '../../../src/lib/terminal/progress.ts'
import { changeForms } from '../../../src/operations/volumes/replicated/change-form.ts'
import {
  requireCopies,
  requireIdleCopies,
} from '../../../src/operations/volumes/replicated/retire-copies.ts'
import { parseCopyName } from '../../../src/spec/service/volume-copies.ts'
import { currentHost } from '../../cli/stocked-cluster.ts'
import { openArchiveCluster } from './archives/stocked-archives.ts'

const VOLUME = 'shop_files'
const [FIRST, SECOND] = [`${VOLUME}.copy.1`, `${VOLUME}.copy.2`]
const CHANGE = { key: 'files', volume: VOLUME, removed: ['web'] }
const DOWN = 'h1 /v1/projects/shop/down'
const toUser = (is_shared: boolean) => ({
  image: 'app',
  image_id: 'app',
  host: { Mounts: [{ Type: 'volume', Source: VOLUME, Target: '/files' }] },
  placement: { volumes: [], constraints: [] },
  replicated: [{ volume: VOLUME, is_shared }],
})
const PLAIN_USER = { placement: { volumes: [VOLUME], constraints: [] } }

/** `files` has the volumes with the app's files, which the helpers rename and link. */
const openCluster = async (t: TestContext) => {
  const cluster = await openArchiveCluster(t)
  const { h1, h2, routes, helpers, posts, records } = cluster
  const hosts = { h1, h2 }
  const files = new Set<string>()
  /** By a helper's purpose: what it prints, or how it fails. */
  const answers: Record<string, string | Error> = {}
  const copies = { whole: [1, 2], phase: 'whole' }
  const fault = { after: Number.POSITIVE_INFINITY }
  const carry = (from: string, to: string) => files.has(from) && files.add(to)
  helpers.run = ({ Config: { Labels, Entrypoint } }) => {
    const [command = [], answer = ''] = [Entrypoint ?? [], answers[Labels['io.serfnode.helper']!]]
    if (answer instanceof Error) throw answer
    const [from = '', to = ''] = command.slice(-2).map((path) => path.split('/_data')[0]!)
    if (command.join().includes('mv -T') && carry(from, to)) files.delete(from)
    if (command[3] === 'link') carry(command[1]!.split('/')[2]!, to.split('/')[2]!)
    if (command[3] === 'status') return JSON.stringify({ number: +command[4]!, ...copies })
    if (command[3] !== 'choose') return answer
    const numbers = command.slice(4).map((status) => JSON.parse(status).number)
    return `${numbers.find((number) => copies.whole.includes(number))}`
  }
  for (const { docker } of [h1, h2]) {
    const { createContainer, createVolume, removeVolume } = docker
    const failable =
      (call: (...args: never[]) => unknown) =>
      async (...args: never[]) =>
        fault.after-- === 0 ? Promise.reject(new DockerError('not-found', 'broken')) : call(...args)
    Object.assign(docker, {
      listImages: async () => [{ Id: 'copy', Created: 0, Size: 0 }],
      createContainer: failable(createContainer),
      createVolume: failable(createVolume),
      removeVolume: failable((name: string) =>
        removeVolume(name).then(() => void files.delete(name)),
      ),
    })
  }
  Object.assign(routes, {
    '/v1/projects/shop/down': () => ({ services: [] }),
    '/v1/projects/shop/preview': () => ({ volume_hosts: [{ name: FIRST, hosts: ['h2'] }] }),
  })
  const context = h1.context()
  const change = async (details: object, web: object) => {
    const host = await requireHost(context)
    const deps = { host, context, progress: createProgress(context.err) }
    await changeForms('shop', [{ ...CHANGE, ...details } as never], { web } as never, deps)
  }
  return {
    ...cluster,
    files,
    answers,
    copies,
    fault,
    change,
    async stockFiles(host: 'h1' | 'h2', name: string) {
      await hosts[host].docker.createVolume(name)
      records.push({ name, host, project: 'shop', service: 'web', state: 'used' })
      files.add(name)
    },
    async refuses(action: () => Promise<void>, reason: RegExp) {
      const before = [h1.volumes(), h2.volumes()]
      await assert.rejects(action, reason)
      assert.deepEqual([h1.volumes(), h2.volumes()], before)
      assert.ok(!posts.includes(DOWN))
    },
  }
}

describe('a plain volume that gets copies', () => {
  const open = async (t: TestContext, host: 'h1' | 'h2' = 'h2') => {
    const cluster = await openCluster(t)
    await cluster.stockFiles(host, VOLUME)
    const adopt = (details = {}, web = toUser(true)) =>
      cluster.change({ type: 'adopt', host, ...details }, web)
    return { ...cluster, adopt }
  }

  test('becomes the first copy on its host, also if no host has reported it', async (t) => {
    for (const host of ['h2', undefined]) {
      const { adopt, files, h1, h2, posts } = await open(t)
      await h2.replica('shop/other/1')
      await adopt({ host })
      assert.deepEqual([[...files], h1.volumes(), h2.volumes()], [[FIRST], [], [FIRST]])
      assert.deepEqual(
        posts.filter((each) => !each.endsWith('preview')),
        [DOWN, 'h1 /v1/volumes/forget'],
      )
    }
  })

  test('keeps its files whichever step fails, and the next command finishes', async (t) => {
    for (let after = 0; ; after++) {
      const { adopt, files, fault, h1, h2 } = await open(t)
      fault.after = after
      const hasFailed = await adopt().then(() => false, Boolean)
      if (!hasFailed) return assert.ok(after > 4)
      assert.equal(files.size, 1)
      await adopt({ host: undefined })
      assert.deepEqual([[...files], h1.volumes(), h2.volumes()], [[FIRST], [], [FIRST]])
    }
  })

  const REFUSALS: [RegExp, Record<string, string | Error>][] = [
    [/cannot mount .*not a shared mount/, { probe: new Error('/run is not a shared mount') }],
    [/cannot mount .*\/dev\/fuse/, { probe: new Error('no such device /dev/fuse') }],
    [/: out of memory$/, { probe: new Error('out of memory') }],
    [/has the SQLite database app.db/, { scan: 'app.db' }],
    [/is a link/, { volumes: new Error('its folder is a link') }],
  ]
  for (const [reason, answers] of REFUSALS)
    test(`is refused while its users still run: ${reason.source}`, async (t) => {
      const cluster = await open(t, 'h1')
      cluster.view.hosts = [currentHost('h1'), currentHost('h2', { state: 'drained' })]
      Object.assign(cluster.answers, answers)
      await cluster.refuses(cluster.adopt, reason)
    })

  test('is refused if it is gone, or if a container of the user mounts it', async (t) => {
    const { adopt, refuses, h2 } = await open(t)
    await refuses(() => adopt({ host: 'h1' }), /shop_files is gone from h1/)
    await h2.run('mine', {}, { mounts: [`${VOLUME}:/data`] })
    await refuses(adopt, /the container mine on h2 uses the volume/)
  })

  test('may have a write-ahead log if one host mounts it, or if nothing has it open', async (t) => {
    for (const [details, web] of [
      [{}, toUser(false)],
      [{ removed: [] }, toUser(true)],
    ] as const) {
      const { adopt, answers, files } = await open(t)
      answers.scan = 'app.db'
      await adopt(details, web)
      assert.deepEqual([...files], [FIRST])
    }
  })
})

describe('a replicated volume that is mounted anew', () => {
  test('is not shared by hosts while it has a write-ahead log', async (t) => {
    const { change, answers, refuses, view, posts } = await openCluster(t)
    answers.scan = 'app.db'
    const mount = { project: 'shop', service: 'files-mount', host: 'h2', ready: true }
    const others = [{ project: 'blog' }, { service: 'web' }, { ready: false }]
    view.replicas = [...others.map((each) => ({ ...mount, host: 'gone', ...each })), mount]
    await refuses(() => change({ type: 'remount' }, toUser(true)), /the SQLite database app.db/)
    await change({ type: 'remount' }, toUser(false))
    view.replicas = []
    await change({ type: 'remount' }, toUser(true))
    assert.deepEqual(posts, [DOWN, DOWN])
  })
})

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
    const { release, copies, listImports, listRoles, posts } = await open(t)
    copies.whole = [2]
    await release()
    assert.deepEqual(listImports(), ['h2 /v1/volumes/import-set'])
    assert.deepEqual(listRoles(), ['incoming', 'superseded'])
    assert.equal(posts.at(-1), 'h1 /v1/volumes/forget')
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
