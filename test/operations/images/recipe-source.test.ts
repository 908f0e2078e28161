import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { extract } from 'tar-stream'
import { readBuildSource } from '../../../src/operations/images/build-source.ts'

test("a recipe's build has Serfnode's programs and the project's settings, with fixed modes", async (t) => {
  const context = await mkdtemp(join(tmpdir(), 'sntest-recipe-source-'))
  t.after(() => rm(context, { recursive: true }))
  const files = {
    'settings.yml': 0o700,
    'initdb/run.sh': 0o700,
    'initdb/sourced.sh': 0o600,
    'initdb.old/1.sql': 0o600,
    'db/start-db': 0o700,
    Dockerfile: 0o600,
    '.env': 0o600,
  }
  for (const [file, mode] of Object.entries(files)) {
    await mkdir(dirname(join(context, file)), { recursive: true, mode: 0o700 })
    await writeFile(join(context, file), 'own', { mode })
  }
  const build = { context, dockerfile: 'serfnode:postgres' }
  const source = await readBuildSource(build, { service: 'db', imageOf: String })
  assert.match(source.dockerfile ?? '', /^CMD \["start-db"\]$/m)

  const packed = new Map<string, [mode: number | undefined, isOwn: boolean]>()
  for await (const entry of Readable.from(source.tar()).pipe(extract()))
    packed.set(entry.header.name, [entry.header.mode, (await text(entry)) === 'own'])
  assert.deepEqual(
    [...packed].filter(([name, [, isOwn]]) => isOwn || /^initdb|start-db/.test(name)),
    [
      ['db/start-db', [0o755, false]],
      ['initdb', [0o755, false]],
      ['initdb/run.sh', [0o755, true]],
      ['initdb/sourced.sh', [0o644, true]],
      ['settings.yml', [0o644, true]],
    ],
  )
  const shared: string[] = []
  for await (const { path } of source.folders['context']?.([]) ?? []) shared.push(path)
  assert.deepEqual(shared, [...packed.keys()])
})
