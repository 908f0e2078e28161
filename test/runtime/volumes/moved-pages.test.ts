// @test tier=slow needs=rsync

import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { openVolumeMove } from '../../../src/runtime/volumes/copies/move-volumes.ts'
import { copyName } from '../../../src/spec/service/volume-copies.ts'
import { ID, openFolderEngines } from './folder-engine.ts'

const LARGE = `mkdir a; head -c 40000000 /dev/urandom >$'a/big\\xff'; chmod 4750 a/big*; touch -d @5.123456789 a/big*`
const SCATTER = `for at in 0 511 512 513 3000; do echo new | dd of="$(echo a/big*)" bs=8k seek=$at conv=notrunc; done`

/** Makes the first pass, which seems to take `firstPassMs`. */
const open = async (t: TestContext, { script = LARGE, firstPassMs = 1_000 } = {}) => {
  const { h1, h2 } = await openFolderEngines(t)
  await h1.sh(script)
  let now = 0
  t.mock.method(performance, 'now', () => now)
  h2.hooks.beforeStep = async (step) => {
    if (step === 'receive') now += firstPassMs
  }
  const move = await openVolumeMove(h1, h2, { id: ID, volumes: ['data'], specs: [] }, t.signal)
  t.after(move.close)
  await move.pass({ isLast: false, onProgress() {} })
  const incoming = h2.folder(copyName('data', 'incoming', ID))
  const finish = async () => {
    let [sentBytes, beforeRsync] = [0, 0]
    h1.hooks.beforeStep = async (step) => {
      if (step.startsWith('send')) beforeRsync = sentBytes
    }
    const onProgress = (count: number): void => {
      sentBytes = count
    }
    await move.pass({ isLast: true, onProgress })
    await h1.assertCopied(incoming)
    return { byPages: beforeRsync, byRsync: sentBytes - beforeRsync }
  }
  return { h1, h2, incoming, finish }
}

describe('the last pass over a fast link sends only the changed pages of a large file', () => {
  const changes = {
    'that keeps its size and time': `${SCATTER}; touch -d @5.123456789 a/big*`,
    'that has grown': `${SCATTER}; echo end | tee -a a/big*`,
    'that was cut': `${SCATTER}; truncate -s -5000001 a/big*`,
    'that has got a second name': `${SCATTER}; ln a/big* other`,
  }
  for (const [title, change] of Object.entries(changes))
    test(title, async (t) => {
      const { h1, finish } = await open(t)
      await h1.sh(change)
      const { byPages, byRsync } = await finish()
      assert.ok(byPages > 5 * 8192 && byPages < 200e3 && byRsync < 2_000, `${byPages}, ${byRsync}`)
    })

  test('and keeps its holes', async (t) => {
    const { h1, incoming, finish } = await open(t)
    await h1.sh('fallocate -p -o 1M -l 8M a/big*; truncate -s 100M a/big*')
    assert.ok((await finish()).byRsync < 2_000)
    assert.ok(Number(await h1.sh('du -m a | cut -f1', incoming)) < 33)
  })
})

test('the last pass compresses both pages and what rsync sends', async (t) => {
  const { h1, finish } = await open(t)
  await h1.sh('yes | head -c 6M | tee log | dd of="$(echo a/big*)" bs=64k conv=notrunc')
  const { byPages, byRsync } = await finish()
  assert.ok(byPages > 0 && byPages + byRsync < 1e6, `${byPages}, ${byRsync}`)
})

describe('the last pass leaves a large file to rsync', () => {
  test('if its data has moved', async (t) => {
    const { h1, finish } = await open(t)
    await h1.sh('f=$(echo a/big*); tail -c +100 "$f" >new; mv new "$f"')
    const { byPages, byRsync } = await finish()
    assert.ok(byPages + byRsync < 300e3, `${byPages}, ${byRsync}`)
  })

  const cases = {
    'over a slow link': { firstPassMs: 4_000 },
    'if it had a second name, which must not change': { script: `${LARGE}; ln a/big* other` },
  }
  for (const [title, options] of Object.entries(cases))
    test(title, async (t) => {
      const { h1, finish } = await open(t, options)
      await h1.sh(`cp -a a b; rm -r a; mv b a; ${SCATTER}`)
      assert.equal((await finish()).byPages, 0)
    })

  test('if its name leads through a link on the new host', async (t) => {
    const { h1, finish } = await open(t, { script: `${LARGE}; ln -s a b` })
    await h1.sh(`rm b; cp -a a b; echo new | dd of="$(echo b/big*)" conv=notrunc`)
    await h1.sh('touch -r a/big* b/big*')
    assert.ok((await finish()).byRsync > 40e6)
  })
})

describe('the last pass fails', () => {
  test('for another attempt if its pages are cut off, and the file does not pass for complete', async (t) => {
    const { h1, incoming, finish } = await open(t)
    await h1.sh(SCATTER)
    await h1.wrap('node', `'${process.execPath}' "$@" | head -c 20000; exit 0`)
    await assert.rejects(finish(), { retryable: true })
    assert.notEqual(await h1.sh('stat -c %Y a/big*', incoming), '5\n')
    assert.notEqual(await h1.sh('stat -c %y a/big*', incoming), await h1.sh('stat -c %y a/big*'))
  })

  test('for good if a page cannot be written', async (t) => {
    const { h1, h2, finish } = await open(t)
    await h1.sh(SCATTER)
    await h2.wrap('node', `trap '' XFSZ; ulimit -f 512; '${process.execPath}' "$@"`)
    await assert.rejects(finish(), { retryable: false, message: /on h2: EFBIG/ })
  })
})
