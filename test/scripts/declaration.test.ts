import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'
import { compileTests } from '../../scripts/test/compile.ts'
import {
  checkImports,
  HELPER_MODULES,
  isUnitTest,
  parseDeclaration,
  TIERS,
} from '../../scripts/test/declaration.ts'
import { findTests, readSource } from '../../scripts/test/find-tests.ts'

const declare = (fields: string) => parseDeclaration('a.test.ts', `// @test ${fields}\n`)
const undeclared = parseDeclaration('a.test.ts', "import { test } from 'node:test'\n")

describe('the declaration of a test file', () => {
  test('defaults to a unit test of the fast tier', () => {
    assert.equal(undeclared.tier, 'fast')
    assert.equal(isUnitTest(undeclared), true)
  })

  test('sets the tier, the needs and how the file is scheduled', () => {
    assert.deepEqual(
      declare('tier=slow needs=docker,ansible,example:jobs shares=demo alone long'),
      {
        path: 'a.test.ts',
        tier: 'slow',
        needs: ['docker', 'ansible', 'example:jobs'],
        skipsImportCheck: false,
        shares: 'demo',
        alone: true,
        long: true,
      },
    )
  })

  test('implies Docker for every need but Serf', () => {
    assert.deepEqual(declare('tier=slow needs=example:jobs').needs, ['docker', 'example:jobs'])
    assert.deepEqual(declare('tier=fast needs=serf').needs, ['serf'])
  })

  const mistakes: Record<string, RegExp> = {
    '': /tier must be one of fast, slow/,
    'needs=docker': /tier must be one of fast, slow/,
    'tier=quick': /tier must be one of fast, slow/,
    'tier=slow tier=fast': /tier is given twice/,
    'tier=slow needs=': /cannot parse "needs="/,
    'tier=slow needs=docker, ansible': /cannot parse "ansible"/,
    'tier=slow needs=docker alone=false': /cannot parse "alone=false"/,
    'tier=slow needs=example:job': /unknown need "example:job"; choose from .*example:jobs/,
    'tier=slow needs=none,docker': /unknown need "none"/,
    'tier=fast alone': /apply only to a file with `needs`/,
  }
  for (const [fields, message] of Object.entries(mistakes)) {
    test(`is refused when it reads "${fields}"`, () => {
      assert.throws(() => declare(fields), { code: 'bad_usage', message })
    })
  }

  test('is refused below the first line', () => {
    const source = "import 'node:test'\n// @test tier=slow\n"
    assert.throws(() => parseDeclaration('a.test.ts', source), /a\.test\.ts: .* the first line/)
  })
})

describe('the import check', () => {
  const DOCKER = 'test/support/docker.ts'

  test('refuses an undeclared file that imports a helper, and suggests the line', () => {
    assert.throws(
      () => checkImports(undeclared, new Set([DOCKER])),
      /a\.test\.ts imports test\/support\/docker\.ts .*`\/\/ @test tier=slow needs=docker`/,
    )
    assert.throws(
      () => checkImports(undeclared, new Set(['test/support/serf.ts'])),
      /tier=fast needs=serf/,
    )
  })

  test('refuses a declaration that lacks one need', () => {
    const imports = new Set([DOCKER, 'test/support/browser.ts'])
    assert.throws(() => checkImports(declare('tier=slow needs=docker'), imports), /add chromium/)
    checkImports(declare('tier=slow needs=chromium'), imports)
  })

  test('is turned off by needs=none', () => {
    const file = declare('tier=fast needs=none')
    checkImports(file, new Set([DOCKER]))
    assert.equal(isUnitTest(file), true)
  })

  test('sees indirect imports', async (t) => {
    const path = 'test/support/volumes.ts'
    const compiled = await compileTests([path])
    t.after(compiled.remove)
    assert.ok(compiled.imports(path).has('test/support/eventually.ts'))
  })

  test('names only modules that exist', () => {
    const missing = Object.values(HELPER_MODULES)
      .flatMap((paths) => paths ?? [])
      .filter((path) => !existsSync(join(ROOT, path)))
    assert.deepEqual(missing, [])
  })
})

describe('the tiers of this project', () => {
  test('keep Chromium, Ansible and Jupyter out of npm test', async () => {
    const heavy = ['chromium', 'ansible', 'example:notebooks']
    const offenders = (await findTests())
      .map((path) => parseDeclaration(path, readSource(path)))
      .filter(({ tier, needs }) => tier === 'fast' && needs.some((need) => heavy.includes(need)))
    assert.deepEqual(offenders, [])
  })

  test('each have a script', () => {
    const { scripts } = JSON.parse(readSource('package.json'))
    for (const tier of TIERS.filter((name) => name !== 'fast')) {
      assert.match(scripts[`test:${tier}`], new RegExp(`scripts/test.ts --tier ${tier}$`))
    }
  })
})
