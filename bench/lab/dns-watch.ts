import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { enterHostArgs } from '../../test/support/lab/engine.ts'
import { hostEnv } from '../../test/support/lab/programs.ts'
import type { Context } from '../kit/context.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import { until } from '../kit/until.ts'
import type { WatchedNode } from './lab-files.ts'

export type DnsWatch = {
  /** Since when the node's DNS has no address for the role; undefined while it has one. */
  goneSince: (role: string) => number | undefined
  close: () => void
}

/** Asks the DNS of a node for roles all the time, in its container as its children do. */
export const startDnsWatch = async (
  { cluster, signal }: Context,
  { node: { host, container } }: WatchedNode,
  roles: readonly string[],
): Promise<DnsWatch> => {
  // Hosts have the folder for temporary files of this machine.
  const program = await bundleProgram('dns-watch/main.ts', join(cluster.folder, 'dns-watch'))
  await host.docker('cp', program, `${container}:/tmp/dns-watch`)
  const names = roles.map((role) => `${role}.serf`)
  const run = ['docker', 'exec', '-i', container, '/tmp/dns-watch', '127.0.0.1', ...names]
  const child = spawn('nsenter', [...enterHostArgs(await host.pid()), ...run], {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...process.env, ...hostEnv() },
  })
  const seen = new Map<string, { address: string; at: number }>()
  createInterface({ input: child.stdout }).on('line', (line) => {
    const [name = '', address = '', at] = line.split(' ')
    seen.set(name, { address, at: Number(at) })
  })
  await until(`the DNS of ${container} is watched`, () => seen.size === names.length || undefined, {
    signal,
  })
  return {
    goneSince: (role) => {
      const found = seen.get(`${role}.serf`)
      return found?.address === '-' ? found.at : undefined
    },
    close: () => {
      child.stdin.end()
    },
  }
}
