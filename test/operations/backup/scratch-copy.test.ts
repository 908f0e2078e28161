import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { untilAborted } from '../../../src/lib/time.ts'
import { loadScratchCopy } from '../../../src/operations/backup/scratch/scratch-copy.ts'
import {
  chooseHostWithRoom,
  estimateBytes,
  listScratchHosts,
  NoRoomError,
} from '../../../src/operations/backup/scratch/scratch-room.ts'
import { failEachCall, runWatched, type Watch } from '../../support/failing-calls.ts'
import { SETTINGS, specsOf } from './fixtures.ts'
import { partsOf, SHOP } from './restored-shop.ts'

const SPECS = await specsOf(SHOP)
const [PRESENT, OLD] = [partsOf(() => 'present'), partsOf(() => 'old')]
const HOSTS = ['h1', 'h2', 'h3'].map((id) => ({ id, state: 'up' }))
const ARCHITECTURES = { h1: 'amd64', h2: 'amd64', h3: 'amd64' }

/** Of a disk with 100 GB, whose reserve is 2 GB. */
const withFree = (name: string, ...gigabytes: number[]) => ({
  name,
  disks: gigabytes.map((free) => ({
    bsize: 1e6,
    blocks: 1e5,
    bavail: free * 1e3,
    files: 0,
    ffree: 0,
  })),
})

const prepare =
  (request = {}, changes = {}, settings = SETTINGS) =>
  (watch: Watch) => {
    const state = { exists: true }
    const create = async () => void Object.assign(state, { exists: true })
    const { inspect, ...actions } = watch({
      observe: async () => ({
        specs: SPECS,
        placement: { hosts: HOSTS, replicas: [], self: 'h1' },
        architectures: ARCHITECTURES,
      }),
      remove: async () => void Object.assign(state, { exists: false }),
      importVolumes: create,
      fillVolume: create,
      deploy: create,
      loadDump: create,
      inspect: async () => {},
      ...changes,
    })
    const all = { measure: async (host: string) => withFree(host, 50), ...actions }
    const parts = [...Object.values(PRESENT), ...Object.values(OLD)]
    const run = () =>
      loadScratchCopy(
        { name: 'copy', services: ['db', 'web'], parts, ...request } as never,
        settings,
        all as never,
        inspect,
      )
    return { state, run }
  }

const listActs = ({ calls }: Awaited<ReturnType<typeof runWatched>>): string[] =>
  calls.flatMap(({ name, args }) =>
    name === 'measure'
      ? []
      : `${name} ${(args[1] as { snapshot?: string })?.snapshot ?? ''}`.trim(),
  )

describe('a scratch copy', () => {
  test('gets its files before it starts and its dumps in turn, and is gone whatever fails', async () => {
    const good = await failEachCall(prepare(), ({ state, calls, error }) => {
      const failed = calls.find(({ hasFailed }) => hasFailed)
      assert.equal(error !== undefined, failed !== undefined)
      assert.ok(!state.exists || failed?.name === 'remove')
      for (const { name, args } of calls) if (name === 'remove') assert.deepEqual(args, ['copy'])
    })
    assert.deepEqual(listActs(good), [
      'remove',
      'observe',
      'importVolumes old',
      'fillVolume old',
      'deploy',
      'loadDump present',
      'loadDump old',
      'inspect',
      'remove',
    ])
    const [, specs, awaited] = good.calls.find(({ name }) => name === 'deploy')?.args ?? []
    assert.deepEqual([Object.keys(specs ?? {}), awaited], [['etcd', 'db', 'cache', 'web'], ['db']])
  })

  test('is recovered before it starts, has room for that, and is gone if that fails', async () => {
    const request = { services: ['db'], parts: [], recovery: { service: 'db', bytes: 1e9 } }
    const good = await failEachCall(
      prepare(request, { recover: async () => {} }),
      ({ state, calls }) =>
        assert.ok(!state.exists || calls.find(({ hasFailed }) => hasFailed)?.name === 'remove'),
    )
    assert.deepEqual(listActs(good), [
      'remove',
      'observe',
      'recover',
      'deploy',
      'deploy',
      'inspect',
      'remove',
    ])
    assert.deepEqual(
      good.calls.flatMap(({ name, args: [, specs, awaited] }) =>
        name === 'deploy' ? `${Object.keys(specs ?? {})} for ${awaited}` : [],
      ),
      ['etcd for ', 'etcd,db for db'],
    )
    const { error } = await runWatched(
      prepare({ ...request, recovery: { service: 'db', bytes: 49e9 } }),
    )
    assert.ok(error instanceof NoRoomError)
  })

  test('is removed only when its recovery has ended, if what starts meanwhile fails', async () => {
    const request = { services: ['db'], parts: [], recovery: { service: 'db', bytes: 1 } }
    const order: string[] = []
    const { error } = await runWatched(
      prepare(
        { ...request, isKept: true },
        {
          recover: async (...args: unknown[]) => {
            await untilAborted(args.at(-1) as AbortSignal)
            await setImmediate()
            order.push('ended')
          },
          deploy: () => Promise.reject(new Error('no etcd')),
          remove: async () => order.push('removed'),
        },
      ),
    )
    assert.deepEqual([`${error}`, order], ['Error: no etcd', ['ended', 'removed']])
  })

  test('that is to be kept stays only if it is whole', async () => {
    await failEachCall(prepare({ isKept: true }), ({ state, calls, error }) => {
      assert.notEqual(calls[0]?.name, 'remove')
      if (!calls[0]?.hasFailed) assert.equal(state.exists, error === undefined)
    })
  })

  test('gets only the parts of its services, no single file, and no dump for a database elsewhere', async () => {
    const acts = async (...args: Parameters<typeof prepare>) =>
      listActs(await runWatched(prepare(...args))).slice(2, -2)
    assert.deepEqual(await acts({ services: ['db'], parts: Object.values(OLD) }), [
      'deploy',
      'loadDump old',
    ])
    assert.deepEqual(await acts({ parts: [{ ...OLD['media'], is_file: true }] }), ['deploy'])
    const external = { ...SETTINGS, commands: { db: { dump: [], restore: [], external: true } } }
    assert.deepEqual(await acts({ parts: [OLD['db']] }, {}, external), ['deploy'])
    const ofDb = { ...OLD['media'], services: ['db'] }
    assert.deepEqual(await acts({ parts: [ofDb, OLD['db']] }), [
      'fillVolume old',
      'deploy',
      'loadDump old',
    ])
  })

  test('is refused under the name of the project, and for a service that has no spec', async () => {
    const own = await runWatched(prepare({ name: 'shop' }))
    assert.deepEqual(
      [`${own.error}`, own.calls],
      ['Error: shop cannot be its own scratch copy', []],
    )
    assert.match(
      `${(await runWatched(prepare({ specs: { db: SPECS['db'] } }))).error}`,
      /shop has no service web/,
    )
  })

  test('is not begun without room, and is ended and removed when it runs out', async () => {
    const full = await runWatched(
      prepare({}, { measure: async (host: string) => withFree(host, 2.1) }),
    )
    assert.ok(full.error instanceof NoRoomError)
    assert.match(full.error.message, /needs about 200MB and a reserve: h1 has 2.1GB free, h2 .*h3/)
    assert.deepEqual(listActs(full), ['remove', 'observe'])

    const looks: (number | undefined)[] = []
    const filling = await runWatched(
      prepare(
        {},
        {
          measure: async (host: string) =>
            withFree(host, looks.length === 0 ? 50 : (looks.shift() ?? assert.fail('no answer'))),
          loadDump: (_: string, __: object, signal: AbortSignal) => {
            looks.push(undefined, 1.9)
            return untilAborted(signal).then(() => signal.throwIfAborted())
          },
        },
      ),
    )
    assert.match(`${filling.error}`, /has used up the room: h1 has/)
    assert.equal(filling.state.exists, false)
  })
})

describe('the host of a scratch copy', () => {
  const list = (
    service: string,
    replicas: object[],
    changes = {},
    architectures = ARCHITECTURES,
    spec = SPECS[service],
  ) =>
    listScratchHosts(
      { project: 'shop', service, spec } as never,
      {
        hosts: HOSTS,
        self: 'h1',
        replicas: replicas.map((each) => ({ project: 'shop', service, ...each })),
        ...changes,
      } as never,
      architectures,
    ).join(' ')

  test("is one of the service's own, the primary's last, or else another that is up and of the same type", () => {
    assert.equal(list('db', [{ host: 'h2', primary: true }, { host: 'h3' }, {}]), 'h3 h2 h1')
    assert.equal(
      list('db', [
        { host: 'h2', project: 'blog' },
        { host: 'h3', service: 'web' },
      ]),
      'h1 h2 h3',
    )
    assert.equal(list('db', [{ host: 'h2' }], {}, { ...ARCHITECTURES, h1: 'arm64' }), 'h2 h3')
    assert.equal(
      list('db', [{ host: 'h2' }], { hosts: [HOSTS[0], { id: 'h2', state: 'drained' }] }),
      'h1',
    )
  })

  test('is no other if a path or a constraint ties the service', async () => {
    assert.equal(list('web', [{ host: 'h2' }]), 'h2')
    const constrained = (...keys: string[]) =>
      list('db', [{ host: 'h2' }], {}, ARCHITECTURES, {
        ...SPECS['db'],
        placement: { constraints: keys.map((key) => ({ key })) },
      } as never)
    const capability = 'engine.labels.io.serfnode.capability.networks'
    assert.deepEqual(
      [constrained(capability, 'node.labels.disk'), constrained(capability)],
      ['h2', 'h2 h1 h3'],
    )
  })

  test('keeps its reserve on each disk', async () => {
    const free: Record<string, number[]> = { h1: [50, 11.9], h2: [12.1, 50] }
    const choose = (hosts: string[]) =>
      chooseHostWithRoom(hosts, 10e9, async (host) => withFree(host, ...(free[host] ?? [])))
    assert.equal(await choose(['h1', 'h2']), 'h2')
    await assert.rejects(choose([]), /no host is up/)
  })

  test('needs room for the files, and twice for the larger dump of a service', () => {
    const parts = [
      { ...OLD['db'], bytes: 3e9 },
      { ...OLD['db'], bytes: 1e9 },
      { ...OLD['media'], bytes: 1e9 },
    ]
    assert.equal(estimateBytes(parts as never), 7.2e9)
  })
})
