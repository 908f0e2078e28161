import { chmodSync, mkdirSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { build } from 'esbuild'
import { ROOT } from '../../scripts/setup/paths.ts'
import { type Deferred, deferred } from '../../src/lib/async.ts'
import { docker, TEST_LABEL } from '../../test/support/docker.ts'
import type { ControlCommand, ControlResponse } from '../fake-serf/control.ts'
import { findHostsFile } from './hosts-file.ts'
import type { ScenarioContext } from './scenario.ts'
import { until } from './until.ts'

export type FakeNode = {
  container: string
  hostsFile: string
  send: (command: ControlCommand) => Promise<ControlResponse>
  [Symbol.dispose]: () => void
}

/** Bundles a program into one executable file for the image's Node. */
export const bundleProgram = async (entry: string, outfile: string): Promise<string> => {
  await build({
    entryPoints: [join(ROOT, 'bench', entry)],
    outfile,
    bundle: true,
    platform: 'node',
    // Node treats a file without an extension as CommonJS.
    format: 'cjs',
    target: 'node24',
    banner: { js: '#!/usr/local/bin/node' },
    logLevel: 'silent',
  })
  chmodSync(outfile, 0o755)
  return outfile
}

/** The subnet covers all fake members, so they count as local and no probe leaves the machine. */
const ensureNetwork = async (name: string): Promise<void> => {
  if (await docker('network', 'ls', '-q', '--filter', `name=^${name}$`)) return
  const range = [
    '--subnet',
    '10.98.0.0/15',
    '--ip-range',
    '10.99.255.0/24',
    '--gateway',
    '10.99.255.1',
  ]
  await docker(
    'network',
    'create',
    '--internal',
    ...range,
    '--label',
    `${TEST_LABEL}=${name}`,
    name,
  )
}

/** Starts a real node with the fake Serf. The agent and its supervisor are unmodified. */
export const startFakeNode = async (
  { cluster, signal }: ScenarioContext,
  role: string,
): Promise<FakeNode> => {
  const program = await bundleProgram('fake-serf/main.ts', join(cluster.folder, `serf-${role}`))
  const folder = join(cluster.folder, role)
  mkdirSync(folder)
  // The fake creates its socket here, with Serf's uid.
  chmodSync(folder, 0o777)
  const mounts = ['-v', `${program}:/usr/bin/serf:ro`, '-v', `${folder}:/bench`]
  // One cluster per node: nodes of the same cluster on one engine would try to join each other.
  const env = { SERFNODE_CLUSTER: `${cluster.cluster}-${role}` }
  await ensureNetwork(cluster.cluster)
  const container = await cluster.start(role, {
    role,
    args: [...mounts, '--network', cluster.cluster],
    env,
  })
  const open = () => openControl(join(folder, 'control.sock')).catch(() => undefined /* not yet */)
  const control = await until(`the fake Serf of ${role} accepts commands`, open, {
    signal,
    everyMs: 50,
  })
  return { container, hostsFile: await findHostsFile(container), ...control }
}

const openControl = (path: string): Promise<Pick<FakeNode, 'send' | typeof Symbol.dispose>> =>
  new Promise((resolve, reject) => {
    const socket = connect(path)
    const waiting: Deferred<ControlResponse>[] = []
    socket.on('error', reject)
    socket.on('close', () => {
      for (const { reject } of waiting) reject(new Error(`${path}: the fake Serf exited`))
    })
    socket.once('connect', () => {
      const responses = createInterface({ input: socket })
      responses.on('line', (line) => waiting.shift()?.resolve(JSON.parse(line)))
      resolve({
        send: (command) => {
          const response = deferred<ControlResponse>()
          waiting.push(response)
          socket.write(`${JSON.stringify(command)}\n`)
          return response.promise
        },
        [Symbol.dispose]: () => socket.destroy(),
      })
    })
  })
