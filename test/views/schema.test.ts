import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

test('views import only the types of their schemas, so hosts and commands do not load them', () => {
  const folder = join(ROOT, 'src/views')
  const imports = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap(
      (file) =>
        readFileSync(join(folder, file), 'utf8').match(/^import [^']+'[./]+\/schema\/.*/gm) ?? [],
    )
  assert.ok(imports.length > 0)
  assert.deepEqual(
    imports.filter((text) => !text.startsWith('import type ')),
    [],
  )
})
