import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { docker } from '../../test/support/docker.ts'
import { bundleProgram } from './fake-serf.ts'
import type { ScenarioContext } from './scenario.ts'
import { until } from './until.ts'

export type DnsClock = {
  /** Starts polling the node's DNS until `name` resolves to `address`. */
  watch: (name: string, address: string) => void
  /** When a name first resolved to `address`, in Unix ms. */
  at: (address: string) => number | undefined
  close: () => void
}

/** Queries a node's DNS from inside its container, as its children do. */
export const startDnsClock = async (
  { cluster, signal }: ScenarioContext,
  container: string,
): Promise<DnsClock> => {
  const program = await bundleProgram('dns-clock/main.ts', join(cluster.folder, 'dns-clock'))
  await docker('cp', program, `${container}:/tmp/dns-clock`)
  const child = spawn('docker', ['exec', '-i', container, '/tmp/dns-clock', '127.0.0.1'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const resolvedAt = new Map<string, number>()
  let ready = false
  createInterface({ input: child.stdout }).on('line', (line) => {
    const [address, at] = line.split(' ')
    if (address === 'ready') ready = true
    else resolvedAt.set(address!, Number(at))
  })
  await until('the DNS clock runs', () => ready || undefined, { signal })
  return {
    watch: (name, address) => child.stdin.write(`${name} ${address}\n`),
    at: (address) => resolvedAt.get(address),
    close: () => child.stdin.end(),
  }
}
