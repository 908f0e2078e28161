import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { buildSync } from 'esbuild'
import { ROOT } from '../../../scripts/setup/paths.ts'

/** Starts the launcher in a process that describes itself as `CLAIM` makes it. */
const START = `process.execPath = __dirname + '/node'
eval(process.env.CLAIM ?? '')
require('./cli.cjs')`

describe("the launcher's code cache", () => {
  let folder = ''
  const path = (name: string) => join(folder, name)
  const writeBundle = (word: string) =>
    writeFileSync(path('cli.bundle.cjs'), `//${word}\n(function(){console.log('${word}')})`)
  const start = (env: NodeJS.ProcessEnv = {}, flags: string[] = []) =>
    execFileSync(process.execPath, [...flags, path('start.cjs')], { env, encoding: 'utf8' })
  /** A launcher that did not use the cache replaces it. */
  const usesCache = (...how: Parameters<typeof start>): boolean => {
    const { ino } = statSync(path('cli.cache'))
    assert.equal(start(...how), 'one\n')
    return statSync(path('cli.cache')).ino === ino
  }
  const writeNode = (content: string, seconds: number) => {
    writeFileSync(path('node'), content)
    utimesSync(path('node'), seconds, seconds)
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sntest-launcher-'))
    const entryPoints = [join(ROOT, 'src/lib/launcher/main.ts')]
    buildSync({ entryPoints, outfile: path('cli.cjs'), platform: 'node', format: 'cjs' })
    writeFileSync(path('start.cjs'), START)
    writeNode('build', 1_000.25)
    writeBundle('one')
    start()
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  test("is used again, also after an image's layer has cut the time of Node.js to seconds", () => {
    assert.equal(usesCache(), true)
    writeNode('build', 1_000)
    assert.equal(usesCache(), true)
  })

  test('is replaced if it is damaged, cut short or empty', () => {
    const good = readFileSync(path('cli.cache'))
    // V8 checks only its header, which this leaves intact.
    const overwritten = Buffer.from(good).fill(0xff, 64, good.length - 64)
    for (const bytes of [overwritten, good.subarray(0, 100), Buffer.of()]) {
      writeFileSync(path('cli.cache'), bytes)
      assert.deepEqual([usesCache(), usesCache()], [false, true])
    }
  })

  const others: Record<string, Parameters<typeof start>> = {
    version: [{ CLAIM: "Object.defineProperty(process.versions, 'node', { value: '20.0.0' })" }],
    architecture: [{ CLAIM: "Object.defineProperty(process, 'arch', { value: 'riscv64' })" }],
    'command line': [{}, ['--no-deprecation']],
    NODE_OPTIONS: [{ NODE_OPTIONS: '--no-deprecation' }],
  }
  for (const [what, how] of Object.entries(others))
    test(`is not used by a Node.js with another ${what}`, () => {
      assert.equal(usesCache(...how), false)
    })

  test('is not used by another build of the same version', () => {
    writeNode('build', 2_000)
    assert.equal(usesCache(), false)
    writeNode('longer build', 2_000)
    assert.equal(usesCache(), false)
  })

  test('is not used for another bundle of the same length', () => {
    writeBundle('two')
    assert.equal(start(), 'two\n')
  })

  test('leaves no file behind if it can be neither read nor replaced', () => {
    rmSync(path('cli.cache'))
    mkdirSync(path('cli.cache'))
    const before = readdirSync(folder)
    assert.equal(start(), 'one\n')
    assert.deepEqual(readdirSync(folder), before)
  })
})
