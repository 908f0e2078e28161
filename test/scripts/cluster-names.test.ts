import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'
import { findTests } from '../../scripts/test/find-tests.ts'

const NAMED = /\b(?:testCluster\(|engineTest\(|const SUITE = )'([^']+)'/g

// A test removes what begins with the name of its cluster: `dns` would take the volumes of `dns-off`.
test('no two test files have clusters that are taken for each other when one is removed', async () => {
  const clusters = (await findTests()).flatMap((file) =>
    [...readFileSync(join(ROOT, file), 'utf8').matchAll(NAMED)].map(([, name]) => ({ file, name })),
  )
  assert.notEqual(clusters.length, 0)
  const clashes = clusters.flatMap((one) =>
    clusters
      .filter(({ file, name }) => file !== one.file && `${name}-`.startsWith(`${one.name}-`))
      .map(({ file, name }) => `${one.name} of ${one.file} and ${name} of ${file}`),
  )
  assert.deepEqual(clashes, [])
})
