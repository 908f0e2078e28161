import assert from 'node:assert/strict'
import { test } from 'node:test'
import { captureInNode } from '../../src/cli/forward/run-in-node.ts'
import { commandPrefix, withCommandPrefix } from '../../src/connect/clusters/command-prefix.ts'
import { createScreen } from '../../src/lib/terminal/screen.ts'

test('a command that is forwarded into a node advises for the engine that the user chose', async () => {
  const docker = {
    exec: async (_id: string, { env }: { env: string[] }) => {
      const inNode = Object.fromEntries(env.map((entry) => entry.split('=')))
      return { exitCode: 0, stdout: commandPrefix({ engine: await withCommandPrefix({}, inNode) }) }
    },
  }
  const context = { out: createScreen({} as never, {}), env: {}, engine: { host: 'ssh://h1' } }
  const printed = await captureInNode(docker as never, {} as never, ['status'], context as never)
  assert.equal(printed, 'serfnode -H ssh://h1')
})
