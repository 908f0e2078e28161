import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'
import { findTests } from '../../scripts/test/find-tests.ts'

const CLUSTER_NAME = /\b(?:testCluster\(|engineTest\(|const SUITE = )'([^']+)'/g

// Cleanup goes by name prefix, so the cluster `dns` would remove the volumes of `dns-off`.
test("no test cluster's name is a prefix of that in another file", async () => {
  const clusters = (await findTests()).flatMap((file) =>
    [...readFileSync(join(ROOT, file), 'utf8').matchAll(CLUSTER_NAME)].map(([, name]) => ({
      file,
      name,
    })),
  )
  assert.notEqual(clusters.length, 0)
  const clashes = clusters.flatMap((cluster) =>
    clusters
      .filter(
        ({ file, name }) => file !== cluster.file && `${name}-`.startsWith(`${cluster.name}-`),
      )
      .map(({ file, name }) => `${cluster.name} of ${cluster.file} and ${name} of ${file}`),
  )
  assert.deepEqual(clashes, [])
})
