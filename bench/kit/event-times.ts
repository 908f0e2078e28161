import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { docker } from '../../test/support/docker.ts'
import { inside } from '../../test/support/inside.ts'
import { bundleProgram } from './fake-serf.ts'
import type { ScenarioContext } from './scenario.ts'
import { until } from './until.ts'

/** The source of a handler module that records when it starts handling the named event. */
export const timingModule = (event: string): string => `import { appendFileSync } from 'node:fs'
export default {
  'user:${event}'(event) {
    const at = process.hrtime.bigint()
    appendFileSync('times', \`\${event.text} \${at}\\n\`)
  },
}
`

type StreamTimes = {
  /** Milliseconds from the stream record to the start of the handler, for each event in both. */
  latencies: () => Promise<number[]>
  end: () => void
}

/**
 * Watches Serf's event stream in a node that has a `timingModule`. A second client in the same
 * container receives each record at the same moment as the agent.
 */
export const watchStream = async (
  { cluster, signal }: ScenarioContext,
  node: string,
  event: string,
): Promise<StreamTimes> => {
  const program = await bundleProgram('stream-clock/main.ts', join(cluster.folder, 'clock'))
  await docker('cp', program, `${node}:/tmp/clock`)
  await inside(node, 'sh', '-c', 'rm -f /run/serfnode/handlers/*/times')
  const run = ['exec', node, '/usr/local/bin/node', '/tmp/clock', '7373', '/run/serfnode/rpc-auth']
  const child = spawn('docker', run, { stdio: ['ignore', 'pipe', 'inherit'] })
  const records = new Map<string, bigint>()
  let ready = false
  createInterface({ input: child.stdout }).on('line', (line) => {
    const [name, payload, at] = line.split(' ')
    if (name === 'ready') ready = true
    else if (name === event && payload && at) records.set(payload, BigInt(at))
  })
  await until('the stream clock is ready', () => ready || undefined, { signal })
  return {
    latencies: async () => {
      const text = await inside(node, 'sh', '-c', 'cat /run/serfnode/handlers/*/times')
      return text.split('\n').flatMap((line) => {
        const [payload = '', at] = line.split(' ')
        const record = records.get(payload)
        return record === undefined || at === undefined ? [] : [Number(BigInt(at) - record) / 1e6]
      })
    },
    end: () => {
      child.kill()
    },
  }
}
