import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { runWatched } from '../../support/failing-calls.ts'
import { openShop } from './restored-shop.ts'
import { all, listActs, prepare, refuse, type Shop, textOf, withFault } from './watched-restore.ts'

describe('a restore that has failed', () => {
  test('says that the present data is back, beside the cause and its advice', async () => {
    const { error, lines } = await runWatched(prepare({}, withFault('replace', 2, refuse)))
    assert.match(
      textOf(error),
      /refused\nthe services run on the data that they had\nits own advice$/,
    )
    assert.deepEqual(lines.slice(2), ['warning: refused; putting the present data back'])
    const early = await runWatched(prepare({}, withFault('store', 2, refuse)))
    assert.deepEqual(
      [listActs(early.calls).slice(-2), early.lines.slice(1)],
      [['store', 'start'], []],
    )
  })

  test('starts nothing on a mix of old and new', async () => {
    const withGap = (): Shop => {
      const shop = withFault('store', 2, (_, act) => ({
        ...(act() as object),
        missing: [{ services: ['web'], what: 'shop_uploads' }],
      }))()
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
      ['replace', 1, /unfinished.*\n {2}to return .*--from undo1/],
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
