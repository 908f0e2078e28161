import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseManifest } from '../../../../src/operations/volumes/archives/manifest.ts'
import { planRestore } from '../../../../src/operations/volumes/archives/plan-restore.ts'
import { anonymous, manifestOf, named, setOf } from './manifests.ts'

const MANIFEST = parseManifest(JSON.stringify(manifestOf(setOf(anonymous('a')))))

const replaced = (...existing: ReturnType<typeof anonymous>[]) =>
  planRestore(MANIFEST, [setOf(...existing)], { name: 'shop' })[0]?.volumes[0]?.name[0]

test("a restore does not replace another service's anonymous volume at the same path", () =>
  assert.equal(replaced({ ...anonymous('b'), service: 'shop/web' }), 'a'))

test('a restore replaces the archived anonymous volume itself while that exists', () =>
  assert.equal(replaced(anonymous('b'), anonymous('a')), 'a'))

test("a restore does not replace another project's volume because the file has other volumes", () => {
  const project = { name: 'shop', services: {}, volumes: { logs: { name: 'shop_logs' } } }
  const [archive, existing] = [manifestOf(setOf(named('data'))), [setOf(named('data', 'blog/db'))]]
  assert.throws(() => planRestore(archive, existing, { name: 'shop', project }), /belongs to blog/)
})
