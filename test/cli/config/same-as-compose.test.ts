// @test tier=slow needs=compose
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { describe, test } from 'node:test'
import { realCompose } from '../../support/real-compose.ts'
import type { CliResult } from '../harness.ts'
import { LAYOUTS } from './layouts/index.ts'
import { createWorkspace, type Workspace } from './layouts/layout.ts'

const runCompose = async (
  argv: readonly string[],
  { cwd, env }: Workspace,
  stdin = '',
): Promise<CliResult> => {
  const program = await realCompose()
  return new Promise((resolve) => {
    const child = execFile(program, argv, { cwd, env, timeout: 60_000 }, (_, stdout, stderr) =>
      resolve({ code: child.exitCode ?? -1, stdout, stderr }),
    )
    child.stdin?.on('error', () => {
      // Compose has ended without reading it.
    })
    child.stdin?.end(stdin)
  })
}

const JSON_FORMAT = ['--format', 'json']

for (const [subject, layouts] of Object.entries(LAYOUTS)) {
  describe(`Compose agrees on ${subject}`, () => {
    for (const [behaviour, layout] of Object.entries(layouts)) {
      test(behaviour, async (t) => {
        const workspace = await createWorkspace(t, layout)
        const ours = await workspace.config(...JSON_FORMAT)
        const theirs = await runCompose(workspace.argv(...JSON_FORMAT), workspace, layout.stdin)
        assert.equal(ours.code, theirs.code, ours.stderr + theirs.stderr)
        if (layout.fails) return
        assert.deepEqual(JSON.parse(ours.stdout), JSON.parse(theirs.stdout))
      })
    }
  })
}

describe('Compose reads the YAML that config prints as the same project', () => {
  const layouts = Object.entries({ ...LAYOUTS['values and variables'], ...LAYOUTS['include'] })
  for (const [behaviour, layout] of layouts.filter(([, { fails }]) => !fails)) {
    test(behaviour, async (t) => {
      const workspace = await createWorkspace(t, layout)
      const [yaml, json] = [await workspace.config(), await workspace.config(...JSON_FORMAT)]
      const again = await runCompose(['-f', '-', 'config', ...JSON_FORMAT], workspace, yaml.stdout)
      assert.equal(again.code, 0, again.stderr)
      assert.deepEqual(JSON.parse(again.stdout), JSON.parse(json.stdout))
    })
  }
})

describe('config lists what Compose lists', () => {
  const file = `services:
  web: {build: ., depends_on: [db], networks: [front], hostname: "\${HOST:-web}\${DEV:+-dev}"}
  db: {image: "db:\${TAG:?}", volumes: [data:/data], user: $USER}
  admin: {image: admin, profiles: [tools, debug]}
networks: {front: {}, unused: {}}
volumes: {data: {}, unused: {}}`
  const sortedLines = ({ stdout }: CliResult): string[] =>
    stdout
      .split('\n')
      .flatMap((line) => line.trim() || [])
      .sort()
  const lists = ['services', 'volumes', 'networks', 'profiles', 'images', 'environment']
  for (const flags of [...lists, 'variables', 'variables --format yaml']) {
    test(`--${flags}`, async (t) => {
      const workspace = await createWorkspace(t, {
        files: { 'compose.yaml': file, '.env': 'TAG=1' },
      })
      const options = `--${flags}`.split(' ')
      const theirs = sortedLines(await runCompose(workspace.argv(...options), workspace))
      assert.ok(theirs.length > 0)
      assert.deepEqual(sortedLines(await workspace.config(...options)), theirs)
    })
  }
})
