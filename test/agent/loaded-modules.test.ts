import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { build } from 'esbuild'
import { ROOT } from '../../scripts/setup/paths.ts'

const ENTRY = 'src/agent/main.ts'
const MAX_MODULES = 660
const ON_DEMAND =
  /^src\/(scheduler|api\/(consul|schema|routes\/routes)|events\/(templates|handlers\/dispatcher))|liquidjs/

test(`every node loads at most ${MAX_MODULES} modules, and no scheduler, templates, handlers or table of routes`, async () => {
  const { metafile } = await build({
    entryPoints: [join(ROOT, ENTRY)],
    absWorkingDir: ROOT,
    bundle: true,
    platform: 'node',
    write: false,
    metafile: true,
  })
  const loaded = new Set([ENTRY])
  for (const file of loaded) {
    for (const { path, kind, external } of metafile.inputs[file]?.imports ?? [])
      if (!external && kind !== 'dynamic-import') loaded.add(path)
  }
  assert.deepEqual(
    [...loaded].filter((file) => ON_DEMAND.test(file)),
    [],
  )
  // Of es-toolkit, the bundler keeps only the few functions that are used.
  const { length } = [...loaded].filter((file) => !/es-toolkit\/dist\/(?!index)/.test(file))
  assert.ok(length > 100 && length <= MAX_MODULES, `${length} modules`)
})
