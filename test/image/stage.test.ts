// @test tier=fast needs=rsync

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { normalize } from 'node:path'
import { describe, test } from 'node:test'
import { createRandom } from '../support/random.ts'
import { addNeighbours, noSandbox, openSandbox } from '../support/sandbox.ts'
import { randomChanges } from './random-changes.ts'
import { openStage } from './stage-fixture.ts'

const SEEDS = Number(process.env.STAGE_SEEDS ?? 3)
const [MMAP, READ] = process.arch === 'arm64' ? [222, 63] : [9, 0]
const TWINS = 'mkdir -p a/x b/x; echo one >a/x/f; echo two >b/x/f; touch -d @5 ?/x/f ?/x'
const SWAP = 'mv a c; mv b a; mv c b'

describe('a stage equals its source', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    test(`after random changes, also during live rounds (seed ${seed})`, async (t) => {
      const { sh, step, age, assertEqual } = await openStage(t)
      const random = createRandom(seed)
      await sh(randomChanges(random, 80))
      await step('stage')
      for (const round of [
        ['restage', 'last'],
        ['catch-up'],
        ['restage', 'live'],
        ['stage'],
      ] as const) {
        await age()
        await sh(randomChanges(random, 15))
        await step(round[0], ...round.slice(1))
        await assertEqual()
      }
      await Promise.all([sh(randomChanges(random, 30)), step('catch-up')])
      await step('restage', 'last')
      await assertEqual()
    })
  }

  const cases = {
    'two folders with files of equal size and time have swapped names': [TWINS, SWAP],
    'a folder with one name of a linked file was renamed': [
      'mkdir a; echo one >a/f; ln a/f g',
      'mv a b',
    ],
    'only the top folder has changed': ['echo one >f', 'chmod 711 .'],
    'all was deleted': [TWINS, 'rm -r a b'],
    'files with odd names were written': [
      `echo one | tee '#a' ';b' $'c\\nd' $'\\xff' ' '`,
      'echo two | tee ./*',
    ],
    'a large file was written in each of its parts, and cut': [
      'head -c 70M /dev/urandom >f',
      'for at in 0 15 16 17 33 50 64; do echo new | dd of=f bs=1M seek=$at conv=notrunc; done; truncate -s -5 f',
    ],
  }
  for (const [title, [before = '', change = '']] of Object.entries(cases)) {
    test(`after ${title}`, async (t) => {
      const { sh, step, age, assertEqual } = await openStage(t)
      await sh(before)
      await step('stage')
      await age()
      await sh(change)
      await step('restage', 'last')
      await assertEqual()
    })
  }

  test('after writes through mmap before and after a further round', async (t) => {
    const { source, sh, step, age, assertEqual } = await openStage(t)
    await sh('head -c 4096 /dev/zero >mapped')
    const script = `open F, "+<mapped"; $page = syscall ${MMAP}, 0, 4096, 3, 1, fileno(F), 0; 1 while syscall(${READ}, 0, $page, 3) > 0`
    const writer = spawn('perl', ['-e', script], { cwd: source })
    t.after(() => writer.kill())
    for (const [word, name] of [
      ['one', 'stage'],
      ['two', 'catch-up'],
      ['six', 'restage'],
    ] as const) {
      writer.stdin.write(word)
      await sh(`until grep -q ${word} mapped; do sleep 0.02; done`)
      await step(name, 'last')
      await assertEqual()
      await age()
    }
  })

  test('after a folder was away while a live round copied it', async (t) => {
    const { sh, step, age, wrap, assertEqual } = await openStage(t)
    await sh(TWINS)
    await wrap(
      'rsync',
      'if [[ $* = *files-from* ]]; then cat >../list; mv a c; touch a; exec <../list; fi; "$real" "$@"',
    )
    await step('stage')
    await wrap('rsync', '"$real" "$@"')
    await age()
    await sh('rm a; mv c a')
    await step('restage', 'last')
    await assertEqual()
  })
})

describe('another live round', () => {
  const cases = {
    'nothing has changed': [true, 'true'],
    'a few small files were written': [true, 'echo new | tee a/x/f b/new'],
    'a large file was written': [false, 'echo new | dd of=large conv=notrunc'],
    'many files were written': [false, 'seq 600 | xargs touch'],
    'a folder was renamed': [false, 'mv a c'],
  } as const
  for (const [title, [isCalm, change]] of Object.entries(cases))
    test(`is ${isCalm ? 'needless' : 'wanted'} if ${title}`, async (t) => {
      const { sh, step, age } = await openStage(t)
      await sh(`${TWINS}; truncate -s 40M large`)
      await step('stage')
      await age()
      await sh(change)
      assert.equal(await step('is-calm'), isCalm ? 'yes\n' : '')
    })

  test('is wanted if the source cannot be listed whole', async (t) => {
    const { step, wrap } = await openStage(t)
    await step('stage')
    await wrap('find', 'exit 1')
    assert.equal(await step('is-calm'), '')
  })
})

describe('the step in a pause', () => {
  test('gives rsync only what has changed, and keeps a patched file with its holes', async (t) => {
    const { stage, sh, step, age, wrap } = await openStage(t)
    await sh(`${TWINS}; ln b/x/f g; echo one >a/sparse`)
    await step('stage')
    const inode = await sh('stat -c %i a/sparse', stage)
    await age()
    await sh('echo two | dd of=a/sparse bs=1M seek=20')
    await wrap(
      'rsync',
      'if [[ $* = *files-from* ]]; then tee ../list | "$real" "$@"; else "$real" "$@"; fi',
    )
    await step('restage', 'last')
    assert.equal(await sh('cat ../list'), './a/sparse\0')
    assert.equal(await sh('stat -c %i a/sparse', stage), inode)
    assert.ok(Number(await sh('du -k a/sparse | cut -f1', stage)) < 100)
  })

  test('fails if the source cannot be listed whole, where a live one makes a whole pass', async (t) => {
    const { source, sh, step, wrap, assertEqual } = await openStage(t)
    await sh(TWINS)
    await step('stage')
    await wrap('find', `[[ $1 != '${source}' ]] || exit 1; "$real" "$@"`)
    await assert.rejects(step('restage', 'last'))
    await step('restage', 'live')
    await assertEqual()
    await step('catch-up')
    await assertEqual()
  })

  test('fails if a part of a large file cannot be written, also when live', async (t) => {
    const { source, stage, sh, step, copyWithin } = await openStage(t)
    await sh('head -c 1M /dev/urandom >f')
    await step('stage')
    await sh('head -c 1M /dev/urandom >f')
    for (const mode of ['last', 'live'])
      await assert.rejects(
        copyWithin(512, 'restage', source, stage, mode),
        /write f: File too large/,
      )
  })
})

test('a pass of a move lists what was written since the one before', async (t) => {
  const { source, sh, copy, age } = await openStage(t)
  await copy('changed', source, 'live')
  await age()
  await sh('echo one >f')
  assert.equal(await copy('changed', source, 'live'), 'f\0')
  await age()
  assert.equal(await copy('changed', source, 'last'), '')
})

test('a pass of a move lists the files of folders that have swapped names, and no others', async (t) => {
  const { source, sh, copy, age } = await openStage(t)
  await sh(`${TWINS}; mkdir kept; touch kept/f`)
  await copy('changed', source, 'live')
  await age()
  await sh(SWAP)
  const names = (await copy('changed', source, 'last')).split('\0').filter(Boolean)
  assert.deepEqual(new Set(names.map((name) => normalize(name))), new Set(['a/x/f', 'b/x/f']))
})

test('a file that vanishes during a transfer fails only the last pass', async (t) => {
  const { sh, transfer } = await openStage(t)
  // Deletes the file when its name passes on the way to the receiver.
  const filter = `perl -e 'while (sysread STDIN, $_, 65536) { unlink "source/doomed" if /doomed/; syswrite STDOUT, $_ }'`
  await sh('echo one >doomed')
  assert.equal(await transfer('live', filter), '0 0\n')
  await sh('echo one >doomed')
  assert.match(await transfer('last', filter), /^24 /)
})

describe('beside data that must stay', { skip: noSandbox() }, () => {
  const RECEIVE = `mkfifo /dev/back; $0 send last /v/db /v/stage </dev/back | $0 receive >/dev/back`
  for (const [title, step] of [
    ['staging', '$0 stage /v/db /v/stage'],
    ['a transfer', RECEIVE],
  ] as const)
    test(`${title} deletes and overwrites only in its target, and follows no link there`, async (t) => {
      const { sh, changesOf } = await openSandbox(t)
      await sh(`${addNeighbours('/v', 'stage.old')}; mkdir -p /v/db/folder /v/db/empty /v/stage/gone /dev/notes
        cd /v/db; echo new | tee file hard >folder/data
        cd /v/stage; ln -s /outside folder; ln -s /outside gone/out; ln -s /outside/data file; ln /outside/data hard`)
      const changes = await changesOf(() =>
        sh('TMPDIR=/dev/notes bash -o pipefail -ec "$@"', step, '/usr/lib/serfnode/volume/copy'),
      )
      assert.deepEqual(
        changes.map((change) => change.replace('/v/stage/', '')),
        ['+empty', '~file', '~folder', '+folder/data', '-gone', '-gone/out', '~hard'],
      )
    })
})
