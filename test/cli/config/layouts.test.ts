import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LAYOUTS } from './layouts/index.ts'
import { createWorkspace } from './layouts/layout.ts'

const valueAt = (model: unknown, path: string): unknown =>
  path.split('.').reduce((parent, key) => (parent as Record<string, unknown>)?.[key], model)

for (const [subject, layouts] of Object.entries(LAYOUTS)) {
  describe(subject, () => {
    for (const [behaviour, layout] of Object.entries(layouts)) {
      test(behaviour, async (t) => {
        const { root, config } = await createWorkspace(t, layout)
        const { code, stdout, stderr } = await config('--format', 'json')
        if (layout.fails) {
          assert.match(stderr.replaceAll(root, ''), layout.fails)
          assert.deepEqual([code, stdout], [1, ''])
          return
        }
        assert.equal(code, 0, stderr)
        const model = JSON.parse(stdout.replaceAll(root, ''))
        const found = Object.keys(layout.has).map((path) => [path, valueAt(model, path)])
        assert.deepEqual(Object.fromEntries(found), layout.has)
      })
    }
  })
}
