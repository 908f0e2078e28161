import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { CommandError } from '../../../src/lib/command-error.ts'
import { runRestore } from '../../../src/operations/backup/restore/restore-steps.ts'
import { formatError } from '../../../src/operations/format-error.ts'
import { type Call, failEachCall, runWatched, type Watch } from '../../support/failing-calls.ts'
import { SETTINGS } from './fixtures.ts'
import { openShop, partsOf, recordLines } from './restored-shop.ts'

const BACKUP = partsOf(() => 'old')
const ALL = { version: 1, parts: Object.values(BACKUP), missing: [] }
const all = (content: string) => ({ db: content, uploads: content, media: content })

type Shop = ReturnType<typeof openShop>

const prepare =
  (changes = {}, open: () => Shop = openShop) =>
  (watch: Watch) => {
    const shop = open()
    const interrupt = new AbortController()
    const { lines, context } = recordLines(interrupt.signal)
    const restore = {
      index: ALL,
      service: undefined,
      settings: SETTINGS,
      project: { name: 'shop', services: {} },
      hasData: true,
      toCommand: (id: string) => `restore --from ${id}`,
      context,
      ...changes,
    }
    const ranBefore = [...shop.running].sort()
    const run = () => runRestore(restore as never, watch(shop.actions) as never)
    return { ...shop, lines, ranBefore, interrupt, run }
  }

const describeCall = ({ name, args: [first, request] }: Call): string => {
  if (name !== 'worker') return name
  return (request as { isTrial?: boolean }).isTrial ? 'trial' : `${first}`
}

/** Without the calls that only look, or that have nothing to act on. */
const listActs = (calls: readonly Call[]): string[] =>
  calls.filter(({ name, args }) => name !== 'observe' && `${args.at(-1)}` !== '').map(describeCall)

const requestOf = (calls: readonly Call[], action: string) =>
  calls.find((call) => describeCall(call) === action)?.args[1] as Record<string, never[]>

const textOf = (error: unknown): string => formatError(error, { paint: (_, text) => text }).join('\n')

/** Makes the nth call of the worker's `action` do something else. */
const withFault = (action: string, nth: number, fault: (shop: Shop, act: () => never) => unknown) => (): Shop => {
  const shop = openShop()
  const act = shop.workerActions[action]
  let count = 0
  shop.workerActions[action] = (request) => (++count === nth ? fault(shop, () => act?.(request) as never) : act?.(request))
  return shop
}

const refuse = (): never => {
  throw new CommandError('failed', 'refused', { hint: 'its own advice' })
}

describe('a restore', () => {
  test('proves itself before it stops anything, and after any failure the shop runs on its present data', async () => {
    const good = await failEachCall(prepare(), ({ data, running, ranBefore, wrongs, error, calls, undos, state }) => {
      assert.deepEqual(wrongs, [])
      assert.ok(undos.size <= 1)
      const failed = calls.findIndex(({ hasFailed }) => hasFailed)
      assert.equal(error !== undefined, failed >= 0)
      const hasOnlyFailedToStart = failed === calls.length - 1 && calls[failed]?.name === 'start'
      assert.deepEqual(data, all(error && !hasOnlyFailedToStart ? 'present' : 'old'))
      if (!error) assert.equal(state.migratedOn, 'old')
      if (!hasOnlyFailedToStart) assert.deepEqual([...running].sort(), ranBefore)
    })
    assert.deepEqual(listActs(good.calls), [
      ...['verify', 'trial', 'copy', 'stop', 'store', 'importVolumes', 'replace', 'replace'],
      ...['start', 'migrate', 'start'],
    ])
    assert.deepEqual(good.lines, ['to return to the present data later: restore --from undo1'])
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
    assert.match(textOf(error), /failed its rehearsal: refused\nnothing was replaced.*--skip-rehearsal/)
  })

  test('is refused before any outage if a path has no place, or the present data cannot be saved', async () => {
    const elsewhere = { ...ALL, parts: ['one', 'two'].map((host) => ({ ...BACKUP['media'], host })) }
    const gap = (what: string) => (_: Shop, act: () => object) => ({ ...act(), missing: [{ services: ['web'], what, reason: 'gone' }] })
    for (const [scene, cause] of [
      [prepare({ index: elsewhere }), /the backup has that of two/],
      [prepare({}, withFault('store', 1, refuse)), /cannot save the present data: refused.*--discard-current/s],
      [prepare({}, withFault('store', 1, gap('the dump'))), /cannot save the dump/],
      [prepare({}, withFault('store', 1, gap('./media'))), /cannot save .\/media/],
    ] as const) {
      const { error, calls } = await runWatched(scene)
      assert.match(textOf(error), cause)
      assert.ok(!listActs(calls).includes('stop'))
    }
    // The volume of a dead host cannot be saved, and is not overwritten either.
    assert.ifError((await runWatched(prepare({}, withFault('store', 2, gap('shop_uploads'))))).error)
  })

  test('after `down` starts the database for its proof, and saves all into one backup', async () => {
    const good = await failEachCall(prepare({}, () => openShop([])), ({ wrongs, undos }) => {
      assert.deepEqual(wrongs, [])
      assert.ok(undos.size <= 1)
    })
    assert.deepEqual(listActs(good.calls), [
      'deploy', 'verify', 'trial', 'copy', 'store', 'importVolumes', 'create', 'store', 'replace', 'replace',
    ])
    assert.deepEqual([good.data, good.undos.get('undo1')?.parts.length, good.lines.length], [all('old'), 3, 1])
  })

  test('on new servers makes no scratch copy, and places the volumes before the services', async () => {
    const { calls, wrongs, data } = await runWatched(prepare({ hasData: false }, () => openShop([])))
    assert.deepEqual(listActs(calls), ['verify', 'store', 'importVolumes', 'create', 'store', 'replace', 'deploy', 'store', 'replace'])
    assert.deepEqual([wrongs, data], [[], all('old')])
    assert.deepEqual(requestOf(calls, 'verify')['parts'], [BACKUP['media'], BACKUP['db']])
  })

  test('stops a database only while its own files are replaced, and does not start it on the present ones', async () => {
    const index = { ...ALL, parts: [{ ...BACKUP['uploads'], services: ['db'], sets: [{ services: ['db'], volumes: ['shop_data'] }] }, BACKUP['db']] }
    const { calls, wrongs } = await runWatched(prepare({ index }))
    assert.deepEqual([listActs(calls).slice(3, 9), wrongs], [['stop', 'store', 'stop', 'importVolumes', 'start', 'replace'], []])
    const down = await runWatched(prepare({ index }, () => openShop([])))
    assert.deepEqual(listActs(down.calls), ['verify', 'trial', 'store', 'importVolumes', 'deploy', 'store', 'replace'])
  })

  test('with --discard-current writes nothing to the storage', async () => {
    const { calls, data } = await runWatched(prepare({ discardCurrent: true }))
    assert.deepEqual([listActs(calls).slice(0, 4), data], [['verify', 'copy', 'stop', 'importVolumes'], all('old')])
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

describe('a restore that has failed', () => {
  test('says that the present data is back, beside the cause and its advice', async () => {
    const { error, lines } = await runWatched(prepare({}, withFault('replace', 2, refuse)))
    assert.match(textOf(error), /refused\nthe services run on the data that they had\nits own advice$/)
    assert.deepEqual(lines.slice(1), ['warning: refused; putting the present data back'])
    const early = await runWatched(prepare({}, withFault('store', 2, refuse)))
    assert.deepEqual([listActs(early.calls).slice(-2), early.lines], [['store', 'start'], []])
  })

  test('starts nothing on a mix of old and new', async () => {
    const withGap = (): Shop => {
      const shop = withFault('store', 2, (_, act) => ({ ...(act() as object), missing: [{ services: ['web'], what: 'shop_uploads' }] }))()
      shop.workerActions['replace'] = refuse
      return shop
    }
    for (const scene of [
      prepare({ discardCurrent: true }, withFault('replace', 2, refuse)),
      prepare({ hasData: false }, withFault('replace', 2, refuse)),
      prepare({}, withGap),
    ]) {
      const { error, running, lines } = await runWatched(scene)
      assert.match(textOf(error), /may be a mix of old and new, and .*shop\/web.* may be stopped/)
      assert.ok(!running.has('shop/web'))
      assert.doesNotMatch(lines.join(), /refused/)
    }
  })

  test('and cannot put the data back names one command, which does that and starts the services', async () => {
    const shop = openShop()
    const { replace } = shop.workerActions
    shop.workerActions['replace'] = refuse
    const { error, lines, ranBefore } = await runWatched(prepare({}, () => shop))
    assert.match(textOf(error), /mix of old and new.*\n.*: restore --from undo1 --discard-current/)
    assert.equal(lines.at(-1), 'warning: refused')

    Object.assign(shop.workerActions, { replace })
    await runWatched(prepare({ index: shop.undos.get('undo1'), discardCurrent: true }, () => shop))
    assert.deepEqual([shop.data, [...shop.running].sort()], [all('present'), ranBefore])
  })

  test('by an interrupt does nothing more, and warns of what is left', async () => {
    for (const [action, nth, warning] of [
      ['store', 2, /nothing was replaced, but .*blog\/web may be stopped/],
      ['replace', 1, /unfinished.*--from undo1/s],
    ] as const) {
      let interrupt: AbortController
      const open = withFault(action, nth, () => {
        interrupt.abort()
        throw interrupt.signal.reason
      })
      const { calls, lines } = await runWatched((watch) => {
        const scene = prepare({}, open)(watch)
        interrupt = scene.interrupt
        return scene
      })
      assert.ok(calls.at(-1)?.hasFailed)
      assert.equal(lines.filter((line) => line.startsWith('warning')).length, 1)
      assert.match(lines.at(-1) ?? '', warning)
    }
  })
})
