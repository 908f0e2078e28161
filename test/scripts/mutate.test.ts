import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { copyCheckout, listChangedFiles, resolveCommit } from '../../scripts/mutate/checkout.ts'
import { describeMutant, findMutants } from '../../scripts/mutate/find-mutants.ts'
import { prepareJudge } from '../../scripts/mutate/judge-mutants.ts'
import { selectSources } from '../../scripts/mutate/select-sources.ts'
import { openVerdicts } from '../../scripts/mutate/verdicts.ts'

const mutantsOf = (source: string) => findMutants(['guard.ts'], () => source)

const write = (root: string, files: Record<string, string>): void => {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
}

const folderWith = (t: TestContext, files: Record<string, string> = {}): string => {
  const root = mkdtempSync(join(tmpdir(), 'mutate-'))
  t.after(() => rmSync(root, { recursive: true }))
  write(root, files)
  return root
}

const judgeAll = async (t: TestContext, guard: string, tests: Record<string, string>) => {
  const imports = `import assert from 'node:assert'
    import { test } from 'node:test'
    import * as guard from './guard.ts'\n`
  const files = Object.entries(tests).map(([path, text]) => [path, imports + text])
  const root = folderWith(t, { 'guard.ts': guard, ...Object.fromEntries(files) })
  const mutants = mutantsOf(guard)
  const place = { root, signal: t.signal }
  const { judge, close } = await prepareJudge(mutants, Object.keys(tests), place, assert.fail)
  const verdicts = []
  for (const [index, mutant] of mutants.entries()) {
    verdicts.push(`${describeMutant(mutant)}: ${await judge(index)}`)
  }
  await close()
  return verdicts
}

describe('the mutants of a file', () => {
  const cases: [string, string, string[]][] = [
    ['force a condition both ways', 'if (used) stop()', ['used -> true', 'used -> false']],
    [
      'drop each operand of a chain',
      'if (a || !b) stop()',
      ['a || !b -> true', 'a -> false', '!b -> false'],
    ],
    [
      'invert options, arguments and defaults',
      'const f = (force = false) => remove({ volumes: true }, stop(false))',
      ['force = false -> true', 'volumes: true -> false', 'stop(false) -> true'],
    ],
    [
      'force what a promise gives, and not the promise',
      'const f = async () => { if (await isUsed()) stop() }',
      ['await isUsed() -> true', 'await isUsed() -> false'],
    ],
    ['leave types alone', 'type Options = { volumes: true }', []],
    [
      'drop a check, but no other call, and no check whose result is used',
      'await assertUnused(v); remove(v); const host = requireHost(); checkout(); reject(error)',
      ['await assertUnused(v) -> dropped'],
    ],
    [
      'force a predicate that is named, or has a body',
      'all.filter(mine).find((v) => { return v.users })',
      ['mine -> true', 'mine -> false', 'v.users -> true', 'v.users -> false'],
    ],
  ]
  for (const [title, source, expected] of cases) {
    test(title, () => assert.deepEqual(mutantsOf(source).map(describeMutant), expected))
  }

  test('get other ids when the file changes', () => {
    const [before, same, after] = ['stop()', 'stop()', 'kill()'].map(
      (call) => mutantsOf(`if (used) ${call}`)[0]!.id,
    )
    assert.equal(before, same)
    assert.notEqual(before, after)
  })
})

describe('the verdict on a mutant', () => {
  test('is killed only if the mutant is what makes a test fail', async (t) => {
    const guard = `export const mayRemove = (owner, users) => owner === 'shop' && users === 0`
    const tests = `let isPrepared = false
      test('removes', () => { isPrepared = true; assert(guard.mayRemove('shop', 0)) })
      test('needs the first test', () => { guard.mayRemove('shop2', 0); assert(isPrepared) })`
    assert.deepEqual(await judgeAll(t, guard, { 'a.test.ts': tests }), [
      "owner === 'shop' && users === 0 -> false: killed",
      "owner === 'shop' -> true: survived",
      'users === 0 -> true: unreached',
    ])
  })

  test('is killed for a dropped check, a predicate, and a constant that an earlier file loaded', async (t) => {
    const guard = `const OPTIONS = { volumes: false }
      const assertNamed = ([name]) => name.length
      export const remove = async (names) => {
        await assertNamed(names)
        return [names.filter(Boolean), OPTIONS]
      }`
    const tests = `test('refuses', () => assert.rejects(guard.remove([])))
      test('keeps volumes', async () =>
        assert.deepEqual(await guard.remove(['a']), [['a'], { volumes: false }]))`
    const first = `test('loads', () => assert(guard.remove))`
    assert.deepEqual(await judgeAll(t, guard, { 'a.test.ts': first, 'b.test.ts': tests }), [
      'volumes: false -> true: killed',
      'await assertNamed(names) -> dropped: killed',
      'Boolean -> true: unreached',
      'Boolean -> false: killed',
    ])
  })

  test('is not killed by what an earlier mutant or test has left in the process', async (t) => {
    const guard = `export const keep = (a, b, c) => [a > 0 ? 1 : 2, b > 0 ? 1 : 2, c > 0 ? 1 : 2]`
    const tests = `const seen = new Set()
      let runs = 0
      test('remembers', () => { seen.add(guard.keep(1, 1, 0)[0]); assert(!seen.has(2)) })
      test('runs once', () => { guard.keep(1, 1, 1); assert.equal(++runs, 1) })`
    assert.deepEqual(await judgeAll(t, guard, { 'a.test.ts': tests }), [
      'a > 0 -> true: unreached',
      'a > 0 -> false: killed',
      'b > 0 -> true: unreached',
      'b > 0 -> false: survived',
      'c > 0 -> true: survived',
      'c > 0 -> false: survived',
    ])
  })

  test('is kept apart for each commit and working tree, also by runs at the same time', (t) => {
    const cache = folderWith(t)
    const [first, second] = [1, 2].map(() => openVerdicts(cache, { folder: '/a' }))
    first!.set('x', 'survived')
    second!.set('y', 'killed')
    first!.set('x', 'killed')
    openVerdicts(cache, { folder: '/a', commit: 'c1' }).set('x', 'unreached')
    const read = (folder: string, commit?: string) =>
      ['x', 'y'].map(openVerdicts(cache, { folder, commit }).get)
    assert.deepEqual(read('/a'), ['killed', 'killed'])
    assert.deepEqual(read('/b'), [undefined, undefined])
    assert.deepEqual(read('/b', 'c1'), ['unreached', undefined])
    assert.deepEqual(read('/a', 'c2'), [undefined, undefined])
  })
})

describe('the files to mutate', () => {
  test('are the sources under the paths, narrowed by changes and by parts', (t) => {
    const names = ['up/a.ts', 'up/deep/b.ts', 'up/README.md', 'up/c.d.ts', 'upgrade/d.ts']
    const root = folderWith(t, Object.fromEntries(names.map((name) => [name, ''])))
    const paths = ['./up/', 'up/a.ts']
    assert.deepEqual(selectSources(root, { paths }), ['up/a.ts', 'up/deep/b.ts'])
    assert.deepEqual(selectSources(root, { paths, parts: ['deep'] }), ['up/deep/b.ts'])
    const changed = ['up/a.ts', 'up/deleted.ts', 'upgrade/d.ts']
    assert.deepEqual(selectSources(root, { paths, changed }), ['up/a.ts'])
    assert.throws(() => selectSources(root, { paths: ['down'] }), /no down in the checkout/)
  })

  test('since a commit are the committed, edited and new ones, or those of another commit', (t) => {
    const folder = folderWith(t)
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.com', ...args], {
        cwd: folder,
        stdio: 'pipe',
      })
    const commit = (files: Record<string, string>): string => {
      write(folder, files)
      git('add', '.')
      git('commit', '-m', 'change')
      return resolveCommit(folder, 'HEAD')
    }
    git('init')
    const base = commit({ same: '1', committed: '1', edited: '1' })
    const sideways = commit({ same: '2' })
    git('checkout', base)
    const next = commit({ committed: '2' })
    write(folder, { edited: '2', new: '1' })
    for (const since of [base, sideways]) {
      assert.deepEqual(listChangedFiles({ folder }, since), ['committed', 'edited', 'new'])
    }
    assert.deepEqual(listChangedFiles({ folder, commit: next }, base), ['committed'])
    assert.throws(() => listChangedFiles({ folder }, 'typo'), /typo is no commit/)

    const edited = [undefined, next].map((commit) => {
      const copy = folderWith(t)
      copyCheckout({ folder, commit }, copy)
      return readFileSync(join(copy, 'edited'), 'utf8')
    })
    assert.deepEqual(edited, ['2', '1'])
  })
})
