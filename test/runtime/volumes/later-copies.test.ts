// @test tier=slow needs=rsync

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { describe, type TestContext, test } from 'node:test'
import { sendStandbyCopy } from '../../../src/runtime/volumes/copies/standby-copies.ts'
import { DEFAULT_CONSISTENCY } from '../../../src/spec/service/standby.ts'
import { copyName } from '../../../src/spec/service/volume-copies.ts'
import { randomChanges } from '../../image/random-changes.ts'
import { createRandom } from '../../support/random.ts'
import { RELEASES } from '../../support/released.ts'
import { ID, openFolderEngines } from './folder-engine.ts'

const SEEDS = Number(process.env.STAGE_SEEDS ?? 1)
const [MMAP, READ] = process.arch === 'arm64' ? [222, 63] : [9, 0]
const BIG = 30e6
const WITH_BIG = `mkdir old; head -c ${BIG} /dev/urandom >old/big; echo one >f; touch -d @5 f`
const REWRITE = 'echo two >f; touch -d @5 f'
const TWINS = 'mkdir -p a/x b/x; echo one >a/x/f; echo two >b/x/f; touch -d @5 ?/x/f ?/x'
const SWAP = 'mv a c; mv b a; mv c b'

const open = async (t: TestContext, script: string, commit?: string) => {
  const { h1, h2 } = await openFolderEngines(t, commit)
  await h1.sh(script)
  const standby = h2.folder(copyName('data', 'standby', ID))
  /** Checks the copy, and resolves to the hosts that have read the big file. */
  const copy = async ({ isForced = false, whileLive = 'true' } = {}): Promise<string[]> => {
    const before = [h1.readBytes(), h2.readBytes()]
    const request = {
      id: ID,
      volumes: ['data'],
      method: { ...DEFAULT_CONSISTENCY, consistency: 'stop' } as const,
      whileStopped: (work: () => Promise<void>) => h1.sh(whileLive).then(work),
      isForced,
    }
    const { takenAt } = await sendStandbyCopy(h1, h2, request, t.signal)
    await h1.assertCopied(`${standby}/${takenAt}`)
    return [h1, h2]
      .filter((host, at) => host.readBytes() - before[at]! > BIG)
      .map(({ name }) => name)
  }
  return { h1, h2, standby, stage: h1.folder(copyName('data', 'stage', ID)), copy }
}

describe('a later standby copy', () => {
  test('reads no file that is unchanged, and finds a change that keeps size and time', async (t) => {
    const { h1, copy } = await open(t, `${WITH_BIG}; ln old/big old/twin`)
    await copy()
    assert.deepEqual(await copy(), [])
    await h1.sh(`${REWRITE}; mkdir new; touch new/f`)
    assert.deepEqual(await copy(), [])
    assert.deepEqual(await copy({ whileLive: 'echo six >f; touch -d @5 f' }), [])
  })

  for (let seed = 1; seed <= SEEDS; seed++)
    test(`equals the source after random changes (seed ${seed})`, async (t) => {
      const random = createRandom(seed)
      const { h1, copy } = await open(t, `echo one >.kept\n${randomChanges(random, 60)}`)
      await copy()
      for (let round = 0; round < 4; round++) {
        await h1.sh(randomChanges(random, 12))
        await copy({ whileLive: randomChanges(random, 4 * (round % 2)) })
      }
    })

  test('has each write through mmap, also to a page that was dirty in the copy before', async (t) => {
    const { h1, copy } = await open(t, 'head -c 4096 /dev/zero >mapped; mkfifo ../in')
    const script = `open F, "+<mapped"; open I, "+<../in"; $page = syscall ${MMAP}, 0, 4096, 3, 1, fileno(F), 0;
      1 while syscall(${READ}, fileno(I), $page, 3) > 0`
    const writer = spawn('perl', ['-e', script], { cwd: h1.folder('data') })
    t.after(() => writer.kill())
    const write = (word: string) =>
      `printf ${word} >../in; until grep -q ${word} mapped; do sleep 0.02; done`
    await h1.sh(write('one'))
    await copy()
    await h1.sh(write('two'))
    await copy({ whileLive: write('six') })
    // This write changes no time.
    await h1.sh(write('ten'))
    await copy()
  })

  const changes = {
    'folders with files of equal size and time have swapped names': [TWINS, SWAP],
    'a link was replaced by an equal file': ['echo one >f; ln f g', 'cp -a g h; mv h g'],
    'a linked file was rewritten, and has got another name': [
      'echo one >f; touch -d @5 f; ln f g',
      `${REWRITE}; ln f a`,
    ],
  }
  for (const [title, [before = '', change = '']] of Object.entries(changes))
    test(`equals the source after ${title}`, async (t) => {
      const { h1, copy } = await open(t, before)
      await copy()
      await h1.sh(change)
      await copy()
    })

  test('equals the source after folders were swapped only while the copy before was staged', async (t) => {
    const { h1, standby, copy } = await open(t, TWINS)
    await copy()
    h1.hooks.beforeStep = async (step) => step.startsWith('note') && h1.sh(SWAP)
    await assert.rejects(copy({ whileLive: SWAP }), assert.AssertionError)
    assert.equal(await h1.sh('cat */a/x/f', standby), 'two\n')
    h1.hooks.beforeStep = async () => {}
    await copy()
  })

  test('trusts no file whose folder was away while rsync copied it into the stage', async (t) => {
    const { h1, copy } = await open(t, TWINS)
    const swap = `(cd '${h1.folder('data')}'; ${SWAP})`
    await h1.wrap(
      'rsync',
      `[[ $* = *--size-only* ]] || exec "$real" "$@"
      list=$(mktemp); cat >"$list"; ${swap}; "$real" "$@" <"$list"; ${swap}`,
    )
    await copy().catch(() => {
      // Files of equal size and time may have been confused in this copy. The next must not inherit that.
    })
    await h1.wrap('rsync', 'exec "$real" "$@"')
    await copy()
  })

  test('repairs a stage that somebody has changed', async (t) => {
    const { h1, stage, copy } = await open(t, WITH_BIG)
    await copy()
    await h1.sh(REWRITE, stage)
    assert.deepEqual(await copy(), [])
  })

  test('reads a file again that was written just before the last one', async (t) => {
    const { h1, copy } = await open(t, WITH_BIG)
    await h1.wrap('date', 'echo 100')
    await copy()
    assert.deepEqual(await copy(), ['h1'])
  })

  test('goes to a host of the last release in the same way', async (t) => {
    const { h1, copy } = await open(t, WITH_BIG, RELEASES.members)
    await copy()
    await h1.sh(REWRITE)
    assert.deepEqual(await copy(), [])
  })
})

describe('a standby copy reads everything on both hosts', () => {
  type Hosts = Awaited<ReturnType<typeof open>>
  const cases: Record<string, (hosts: Hosts) => Promise<unknown> | unknown> = {
    'after the node has restarted, as after a power cut that has spoilt the stage': ({
      h1,
      stage,
    }) => {
      h1.sentCopies.clear()
      return h1.sh(REWRITE, stage)
    },
    "after the copy's host has booted": ({ h2 }) => h2.wrap('cat', 'echo another boot'),
    'after somebody has changed the copy': ({ h2, standby }) => h2.sh(`cd *; ${REWRITE}`, standby),
    'a day after it last did': ({ h1 }) => {
      h1.sentCopies.get(ID)!.verifiedAt -= 24 * 3_600_000
    },
    'if the notes are gone': ({ h1 }) => h1.sh('rm -r stages/*/notes', h1.root),
    'if the notes are those of another copy': ({ h1 }) =>
      h1.sh('echo 5 | tee stages/*/notes/copy', h1.root),
    'if a note is missing': ({ h1 }) => h1.sh('rm stages/*/notes/source', h1.root),
    'on a file system that may not note writes through mmap': ({ h1 }) =>
      h1.wrap('stat', '[[ $1 = -fc ]] && echo tmpfs || "$real" "$@"'),
    'after a copy that has ended early': async ({ h1, copy }) => {
      await h1.sh(REWRITE)
      await assert.rejects(copy({ whileLive: 'false' }))
    },
    'after a copy that has failed before it began to stage': async ({ h1, copy }) => {
      h1.hooks.beforeStep = async (step) => assert.fail(step)
      await assert.rejects(copy(), { retryable: true })
      h1.hooks.beforeStep = async () => {}
    },
    'after a copy that was sent, but not committed': async ({ h1, h2, copy }) => {
      await h1.sh(REWRITE)
      h2.hooks.beforeStep = async (step) => assert.doesNotMatch(step, /^commit/)
      await assert.rejects(copy(), { retryable: true })
      h2.hooks.beforeStep = async () => {}
    },
  }
  for (const [title, disturb] of Object.entries(cases))
    test(title, async (t) => {
      const hosts = await open(t, WITH_BIG)
      await hosts.copy()
      await disturb(hosts)
      assert.deepEqual(await hosts.copy(), ['h1', 'h2'])
    })

  test('if it is forced, and only such a copy counts as the check of the day', async (t) => {
    const { h1, copy } = await open(t, WITH_BIG)
    const verifiedAt = () => h1.sentCopies.get(ID)!.verifiedAt
    await copy()
    const first = verifiedAt()
    await copy()
    assert.equal(verifiedAt(), first)
    assert.deepEqual(await copy({ isForced: true }), ['h1', 'h2'])
    assert.ok(verifiedAt() > first)
  })
})
