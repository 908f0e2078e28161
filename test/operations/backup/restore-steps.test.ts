import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Call, failEachCall, runWatched } from '../../support/failing-calls.ts'
import { SETTINGS } from './fixtures.ts'
import { HOSTS, openShop } from './restored-shop.ts'
import {
  ALL,
  all,
  BACKUP,
  listActs,
  prepare,
  refuse,
  requestOf,
  type Shop,
  textOf,
  withFault,
} from './watched-restore.ts'

describe('a restore', () => {
  test('proves itself before it stops anything, and after any failure the shop runs on its present data', async () => {
    const good = await failEachCall(
      prepare(),
      ({ data, running, ranBefore, wrongs, error, calls, undos, state }) => {
        assert.deepEqual(wrongs, [])
        assert.ok(undos.size <= 1)
        const failed = calls.findIndex(({ hasFailed }) => hasFailed)
        assert.equal(error !== undefined, failed >= 0)
        const hasOnlyFailedToStart = failed === calls.length - 1 && calls[failed]?.name === 'start'
        assert.deepEqual(data, all(error && !hasOnlyFailedToStart ? 'present' : 'old'))
        if (!error) assert.equal(state.migratedOn, 'old')
        if (!hasOnlyFailedToStart) assert.deepEqual([...running].sort(), ranBefore)
      },
    )
    assert.deepEqual(listActs(good.calls), [
      ...[
        'verify',
        'trial',
        'copy',
        'stop',
        'store',
        'importVolumes',
        'stop',
        'replace',
        'replace',
      ],
      ...['startFor', 'migrate', 'start'],
    ])
    assert.deepEqual(good.lines, [
      'first a trial while the site runs: the present data into a scratch copy, and the backup over it',
      'to return to the present data later: restore --from undo1',
    ])
  })

  test('loads the present data into the scratch copy, and the backup over it', async () => {
    const { calls } = await runWatched(prepare())
    const { name, services, parts = [] } = requestOf(calls, 'copy')
    assert.match(`${name}`, /^serfnode-restore-/)
    assert.deepEqual(services, ['db'])
    assert.deepEqual(
      parts.flatMap(({ type, snapshot }) => (type === 'dump' ? snapshot : [])),
      ['present', 'old'],
    )
    assert.deepEqual(requestOf(calls, 'verify')['parts'], [BACKUP['uploads'], BACKUP['media']])
  })

  test('removes the users of a replicated volume while that is replaced, and brings them back after a failure too', async () => {
    const replicated = prepare({ replicatedBy: ['web', 'uploads-copy'] })
    const argsOf = (calls: Call[], name: string) =>
      calls.flatMap((call) => (call.name === name && `${call.args[0]}` ? [call.args] : []))
    const created = [[['web', 'uploads-copy'], { asDeployed: true }]]
    const { calls } = await runWatched(replicated)
    assert.deepEqual(listActs(calls).slice(4, 9), [
      'store',
      'remove',
      'importVolumes',
      'stop',
      'create',
    ])
    assert.deepEqual(argsOf(calls, 'remove'), [[['web', 'uploads-copy']]])
    assert.deepEqual(argsOf(calls, 'create'), created)

    const nth = calls.findIndex(({ name }) => name === 'remove') + 1
    const failed = await runWatched(replicated, { nth, takesEffect: true })
    assert.deepEqual([argsOf(failed.calls, 'create'), failed.data], [created, all('present')])

    const onlyDump = prepare({ service: 'db', replicatedBy: ['web'] })
    assert.deepEqual(argsOf((await runWatched(onlyDump)).calls, 'remove'), [])
  })

  test('only reads a dump back that it may not or cannot load first', async () => {
    const external = { ...SETTINGS, commands: { db: { dump: [], restore: [], external: true } } }
    for (const changes of [{ skipRehearsal: true }, { settings: external }]) {
      const { calls, data } = await runWatched(prepare(changes))
      assert.deepEqual(listActs(calls).slice(0, 3), ['verify', 'trial', 'stop'])
      assert.deepEqual([requestOf(calls, 'verify')['parts']?.length, data], [3, all('old')])
    }
  })

  test('that fails its rehearsal says how to go on', async () => {
    const { error } = await runWatched(prepare({}, withFault('copy', 1, refuse)))
    assert.match(
      textOf(error),
      /failed its rehearsal: refused\nnothing was replaced.*--skip-rehearsal/,
    )
  })

  test('is refused before any outage if a path has no place, or the present data cannot be saved', async () => {
    const elsewhere = {
      ...ALL,
      parts: ['one', 'two'].map((host) => ({ ...BACKUP['media'], host })),
    }
    const gap = (what: string) => (_: Shop, act: () => object) => ({
      ...act(),
      missing: [{ services: ['web'], what, reason: 'gone' }],
    })
    for (const [scene, cause] of [
      [prepare({ index: elsewhere }), /the backup has that of two/],
      [
        prepare({}, withFault('store', 1, refuse)),
        /cannot save the present data: refused.*--discard-current/s,
      ],
      [prepare({}, withFault('store', 1, gap('the dump'))), /cannot save the dump/],
      [prepare({}, withFault('store', 1, gap('./media'))), /cannot save .\/media/],
    ] as const) {
      const { error, calls } = await runWatched(scene)
      assert.match(textOf(error), cause)
      assert.ok(!listActs(calls).includes('stop'))
    }
    // The volume of a dead host cannot be saved, and is not overwritten either.
    assert.ifError(
      (await runWatched(prepare({}, withFault('store', 2, gap('shop_uploads'))))).error,
    )
  })

  test('after `down` starts the database for its proof, and saves all into one backup', async () => {
    const good = await failEachCall(
      prepare({}, () => openShop([])),
      ({ wrongs, undos }) => {
        assert.deepEqual(wrongs, [])
        assert.ok(undos.size <= 1)
      },
    )
    assert.deepEqual(listActs(good.calls), [
      'deploy',
      'verify',
      'trial',
      'copy',
      'store',
      'remove',
      'importVolumes',
      'create',
      'store',
      'replace',
      'replace',
    ])
    assert.deepEqual(
      [good.data, good.undos.get('undo1')?.parts.length, good.lines.slice(1).length],
      [all('old'), 3, 1],
    )
  })

  test('on new servers makes no scratch copy, and places the volumes before the services', async () => {
    const { calls, wrongs, data, lines } = await runWatched(
      prepare({ hasData: false }, () => openShop([])),
    )
    assert.deepEqual(listActs(calls), [
      'verify',
      'store',
      'remove',
      'importVolumes',
      'create',
      'store',
      'replace',
      'deploy',
      'store',
      'replace',
    ])
    assert.deepEqual([wrongs, data, lines], [[], all('old'), []])
    assert.deepEqual(requestOf(calls, 'verify')['parts'], [BACKUP['media'], BACKUP['db']])
  })

  test('stops a database only while its own files are replaced, and does not start it on the present ones', async () => {
    const index = {
      ...ALL,
      parts: [
        {
          ...BACKUP['uploads'],
          services: ['db'],
          sets: [{ services: ['db'], volumes: ['shop_data'] }],
        },
        BACKUP['db'],
      ],
    }
    const { calls, wrongs } = await runWatched(prepare({ index }))
    assert.deepEqual(
      [listActs(calls).slice(3, 10), wrongs],
      [['stop', 'store', 'stop', 'importVolumes', 'stop', 'startFor', 'replace'], []],
    )
    const down = await runWatched(prepare({ index }, () => openShop([])))
    assert.deepEqual(listActs(down.calls), [
      'verify',
      'trial',
      'store',
      'importVolumes',
      'deploy',
      'store',
      'replace',
    ])
  })

  test('with --discard-current writes nothing to the storage', async () => {
    const { calls, data } = await runWatched(prepare({ discardCurrent: true }))
    assert.deepEqual(
      [listActs(calls).slice(0, 4), data],
      [['verify', 'copy', 'stop', 'importVolumes'], all('old')],
    )
  })

  test('removes a service whose folder was on a removed host before it imports its volumes', async () => {
    const open = (): Shop => {
      const shop = openShop()
      const { observe } = shop.actions
      const hosts = (): [] | typeof HOSTS => (shop.data['uploads'] === 'old' ? HOSTS : [])
      shop.actions.observe = async () => ({ ...(await observe()), hosts: hosts() })
      return shop
    }
    const { calls } = await runWatched(prepare({ service: 'web' }, open))
    assert.match(listActs(calls).join(' '), /store remove importVolumes stop create/)
  })

  test("of one service's files stops only that, and of the project's all", async () => {
    const index = { ...ALL, parts: [BACKUP['uploads']] }
    const listStopped = async (service?: string) =>
      (await runWatched(prepare({ index, service }))).calls.find(({ name }) => name === 'stop')
        ?.args[0]
    assert.deepEqual(await listStopped('web'), ['shop/web'])
    assert.deepEqual(await listStopped(), ['shop/migrate', 'shop/cache', 'shop/report', 'shop/web'])
  })

  test('of one part touches no other, and puts that one back', async () => {
    for (const [name, part] of Object.entries(BACKUP)) {
      const index = { ...ALL, parts: [part] }
      const good = await failEachCall(prepare({ index }), ({ data, error, calls }) => {
        if (error && !calls.at(-1)?.hasFailed) assert.deepEqual(data, all('present'))
      })
      assert.deepEqual(good.data, { ...all('present'), [name]: 'old' })
      assert.equal(listActs(good.calls).filter((act) => /replace|import/.test(act)).length, 1)
    }
  })
})
