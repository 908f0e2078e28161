import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { enterHostArgs } from '../../test/support/lab/engine.ts'
import { hostEnv } from '../../test/support/lab/programs.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import type { ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import type { WatchedNode } from './watched-node.ts'

type DnsWatch = {
  /** When the role stopped resolving in the node's DNS. Undefined while it resolves. */
  goneSince: (role: string) => number | undefined
  close: () => void
}

/** Polls a node's DNS for the roles from inside its container, as its children do. */
export const startDnsWatch = async (
  { cluster, signal }: ScenarioContext,
  { node: { host, container } }: WatchedNode,
  roles: readonly string[],
): Promise<DnsWatch> => {
  // Lab hosts share this machine's temporary folder.
  const program = await bundleProgram('dns-watch/main.ts', join(cluster.folder, 'dns-watch'))
  await host.docker('cp', program, `${container}:/tmp/dns-watch`)
  const names = roles.map((role) => `${role}.serf`)
  const run = ['docker', 'exec', '-i', container, '/tmp/dns-watch', '127.0.0.1', ...names]
  const child = spawn('nsenter', [...enterHostArgs(await host.pid()), ...run], {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...process.env, ...hostEnv() },
  })
  const records = new Map<string, { address: string; at: number }>()
  createInterface({ input: child.stdout }).on('line', (line) => {
    const [name = '', address = '', at] = line.split(' ')
    records.set(name, { address, at: Number(at) })
  })
  await until(
    `the DNS of ${container} is watched`,
    () => records.size === names.length || undefined,
    {
      signal,
    },
  )
  return {
    goneSince: (role) => {
      const record = records.get(`${role}.serf`)
      return record?.address === '-' ? record.at : undefined
    },
    close: () => {
      child.stdin.end()
    },
  }
}
