import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { bundleMutants } from '../../scripts/mutate/bundle-mutants.ts'
import { findMutants } from '../../scripts/mutate/find-mutants.ts'
import { listGroups, readGuards } from '../../scripts/mutate/guard-lists.ts'
import { prepareJudge } from '../../scripts/mutate/judge-mutants.ts'
import { ROOT } from '../../scripts/setup/paths.ts'

const GUARD = `
export const mayRemove = (owner: string, users: number) => owner === 'shop' && users === 0
export const unlisted = (users: number) => users > 0`

const TESTS = `
import assert from 'node:assert'
import { test } from 'node:test'
import { mayRemove } from './guard.ts'
let isPrepared = false
test('removes', () => { isPrepared = true; assert.equal(mayRemove('shop', 0), true) })
test('needs the first test', () => { mayRemove('shop2', 0); assert.equal(isPrepared, true) })`

const mutantsOf = (name: string) =>
  findMutants([{ path: 'guard.ts', functions: [name] }], () => GUARD)

describe('mutation testing', () => {
  test('lists only files and functions that exist and have a condition', () => {
    const guards = listGroups().flatMap(readGuards)
    const mutants = findMutants(guards, (path) => readFileSync(join(ROOT, path), 'utf8'))
    assert.notEqual(mutants.length, 0)
    assert.throws(() => mutantsOf('renamed'), /no condition in guard.ts renamed/)
  })

  test('counts a mutant as killed only if it is what makes a test fail', async (t) => {
    const root = mkdtempSync(join(tmpdir(), 'mutate-'))
    t.after(() => rmSync(root, { recursive: true }))
    writeFileSync(join(root, 'guard.ts'), GUARD)
    writeFileSync(join(root, 'a.test.ts'), TESTS)
    const mutants = mutantsOf('mayRemove')
    const programs = await bundleMutants(mutants, { root, tests: ['a.test.ts'] })
    const judge = await prepareJudge(programs, { root, signal: t.signal }, assert.fail)
    const verdicts = []
    for (const [index, { condition, forced }] of mutants.entries()) {
      verdicts.push([condition, forced, await judge(index)])
    }
    assert.deepEqual(verdicts, [
      ["owner === 'shop' && users === 0", false, 'killed'],
      ["owner === 'shop'", true, 'survived'],
      ['users === 0', true, 'unreached'],
    ])
  })
})
