// Runs commands against a stocked engine, and a node that answers with what the test has set.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { TestContext } from 'node:test'
import type { CommandContext } from '../../src/cli/command.ts'
import { createScreen } from '../../src/lib/terminal/screen.ts'
import { VERSION } from '../../src/lib/version.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import { fakeBridge } from '../connect/fake-bridge.ts'
import { createStockedEngine } from '../runtime/stocked-engine.ts'
import { serfnode } from './harness.ts'

export const hostView = (id: string, changes: object = {}) => ({
  id,
  name: id,
  version: VERSION,
  state: 'up',
  labels: {},
  warnings: [],
  ...changes,
})

export const serviceView = (key: string) => {
  const [project, name] = key.split('/')
  return { project, name, state: 'ready', replicas: [], needs: [] }
}

export const createStockedHost = (t: TestContext, composeFile?: string) => {
  const engine = createStockedEngine()
  const cwd = mkdtempSync(join(tmpdir(), 'stocked-host-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  if (composeFile) writeFileSync(join(cwd, 'compose.yaml'), composeFile)

  const placement: Record<string, unknown> = { self: 'h1', hosts: [hostView('h1')], replicas: [] }
  /** By path. */
  const answers: Record<string, object> = {
    '/v1/hosts': placement,
    '/v1/projects': { services: [] },
    '/v1/kv': { items: [] },
    '/v1/members': { members: [] },
    '/v1/releases': { releases: [] },
    '/v1/settings': { settings: {} },
  }
  /** Each as `PATH BODY`. */
  const posts: string[] = []
  const requests: string[] = []
  const execStream = fakeBridge(async ({ container: id, method, path, body }) => {
    assert.equal((await engine.observe(id)).status, 'running')
    requests.push(path)
    if (method === 'POST') posts.push(`${path} ${body}`.trim())
    return (
      answers[path.split('?')[0]!] ??
      (method === 'POST' ? { services: [] } : assert.fail(`no route ${path}`))
    )
  })
  Object.assign(engine.docker, { execStream })
  const docker = async () => engine.docker
  const env: Record<string, string> = {}
  const command = (line: string, stdin = '') =>
    serfnode(line.split(' '), { cwd, docker, env, stdin })
  const succeed = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await command(line)
    assert.equal(code, 0, stderr)
    return stdout + stderr
  }

  return {
    ...engine,
    env,
    placement,
    answers,
    posts,
    requests,
    command,
    succeed,
    startNode: (labels: Record<string, string> = {}, isStopped = false) =>
      engine.run(
        'serfnode-host',
        { [LABEL.image]: '1.18.0', ...labels },
        { Env: ['SERFNODE_HOST=1'], isStopped },
      ),
    /** What a successful command removes. */
    removes: (line: string) => engine.removedBy(() => succeed(line)),
    stops: (line: string) => engine.stoppedBy(() => succeed(line)),
    /** Asserts that a command fails, and removes nothing. */
    refuses: async (line: string, reason: RegExp): Promise<void> => {
      const removed = await engine.removedBy(async () => {
        const { code, stderr } = await command(line)
        assert.match(stderr, reason)
        assert.notEqual(code, 0)
      })
      assert.deepEqual(removed, [])
    },
    /** With `typed`, a user at a terminal answers with that. */
    context: (typed?: string): CommandContext => {
      const isTTY = typed !== undefined
      const screen = createScreen({ isTTY, write: () => {} } as never, {})
      const stdin = Object.assign(Readable.from([Buffer.from(typed ?? '')]), { isTTY })
      const { signal } = new AbortController()
      return {
        argv: [],
        engine: {},
        cwd,
        docker,
        env,
        stdin,
        out: screen,
        err: screen,
        signal,
        inNode: false,
        runDir: cwd,
      }
    },
  }
}
