import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { ROOT } from '../../scripts/setup/paths.ts'
import { isListing } from '../../src/cli/clusters/command-scopes.ts'
import { compileProgram } from '../support/compile-program.ts'

const COMPOSE_FILE = `{name: shop, services: {web: {image: web, command: [${'x'.repeat(300_000)}]}}}`

let program: Promise<string> | undefined

/** Descriptor 5 is a pipe whose reader has left. Resolves to stdout and stderr. */
const run = async (t: TestContext, script: string): Promise<string> => {
  const cwd = await mkdtemp(join(tmpdir(), 'sntest-stdout-'))
  t.after(() => rm(cwd, { recursive: true }))
  await writeFile(join(cwd, 'compose.yaml'), COMPOSE_FILE)
  program ??= compileProgram('src/cli/main.ts')
  const start = `exec 2>&1; mkfifo pipe; exec 4<>pipe 5>pipe 4<&-
    serfnode() { '${process.execPath}' '${await program}' "$@"; }
    version() { '${process.execPath}' '${join(ROOT, 'bin/serfnode.mjs')}' --version; }`
  const env = { PATH: process.env['PATH'], HOME: cwd, DOCKER_HOST: `unix://${cwd}/no-engine` }
  return (await promisify(execFile)('bash', ['-c', `${start}\n${script}`], { cwd, env })).stdout
}

describe('the standard output of a command', () => {
  test('is complete for a slow reader, and in a file', async (t) => {
    const script = `serfnode config -o named; serfnode config >file; serfnode config | dd bs=64 status=none >piped
      cmp named file; cmp named piped; wc -c <named`
    assert.match(await run(t, script), /^300\d{3}\n$/)
  })

  test('fails it if only a part fits, or nothing', async (t) => {
    const script = `(ulimit -f 8; serfnode completion bash >file; echo $?)
      (ulimit -f 0; serfnode version >file; echo $?; version >file; echo $?)`
    assert.match(await run(t, script), /^(error: cannot write the output: EFBIG.*\n1\n){3}$/)
  })

  test('fails it quietly if the reader of a result has left', async (t) => {
    const script = `serfnode completion bash >&5; echo $?
      serfnode config | head -c 1 >first; echo \${PIPESTATUS[0]}`
    assert.equal(await run(t, script), '141\n141\n')
  })

  test('may lose the reader of a listing, or of the help', async (t) => {
    const script = `for line in 'serfnode version' 'serfnode --help' version; do $line >&5; echo $?; done`
    assert.equal(await run(t, script), '0\n0\n0\n')
  })
})

test('no command that changes something, judges, or prints data counts as a listing', () => {
  const listings = ['ps', 'logs', 'members', 'events', 'volume ls', 'compose ps', 'compose logs']
  const others = ['up', 'doctor', 'token', 'exec', 'volume export', 'compose cp', 'compose wait']
  assert.deepEqual(
    [...listings, ...others].filter((name) => isListing(name, {})),
    listings,
  )
  assert.deepEqual(
    ['get', 'put', 'ls', 'watch'].filter((action) => isListing('kv', { action })),
    ['ls', 'watch'],
  )
})
