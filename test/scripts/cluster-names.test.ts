import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

const CLUSTER_NAME =
  /(?:\b(?:testCluster\(|engineTest\(|const SUITE = )'|\{TEST_PREFIX\})([\w-]*\w)/g

// Cleanup goes by name prefix, so the cluster `dns` would remove the volumes of `dns-off`.
test("no test cluster's name is a prefix of that in another file", () => {
  const paths = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
  const sources = paths.filter((path) => path.endsWith('.ts'))
  const clusters = sources.flatMap((file) =>
    [...readFileSync(join(ROOT, 'test', file), 'utf8').matchAll(CLUSTER_NAME)].map(([, name]) => ({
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
