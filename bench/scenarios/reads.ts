import { join } from 'node:path'
import { containerAddress } from '../../test/support/cluster.ts'
import type { ReaderResult } from '../hosts-reader/main.ts'
import { bundleProgram, startFakeNode } from '../kit/fake-serf.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { runAsChild } from '../kit/run-as-child.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

const ROLE = 'hub'
/** Stable and churning roles. Together they make 60 to 100 lines, which exceeds 4,096 bytes. */
const STABLE_ROLES = 60
const CHURNING_ROLES = 40
const EVERY_MS = 5
/** Read sizes in bytes: the whole file at once, and libc's buffer size. */
const CHUNKS = [1 << 20, 4_096]

type ReaderOptions = {
  program: string
  node: string
  /** The minimum numbers of reads and changes. */
  reads: number
  changes: number
  /** The size of one read, in bytes. */
  chunk: number
}

/** Runs a reader in a container that shares the node's hosts file, as a child does. */
const startReader = async (
  context: ScenarioContext,
  { program, node, chunk, ...minimum }: ReaderOptions,
): Promise<ReaderResult> => {
  const limits = [minimum.reads, minimum.changes, chunk].map(String)
  const self = [ROLE, await containerAddress(node)]
  const args = [...limits, ...self]
  return runAsChild(context, { name: 'reader', program, args, node, timeoutMs: 600_000 })
}

const rejectOnAbort = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
  })

/** Checks that readers never see a torn hosts file while the agent rewrites it continually. */
export const reads: Scenario = {
  name: 'reads',
  title: 'a million reads of /etc/hosts while it is rewritten',
  run: async (context) => {
    const { cluster, signal } = context
    const node = await startFakeNode(context, ROLE)
    await node.send({ do: 'members', count: STABLE_ROLES })
    const last = `role${STABLE_ROLES - 1}`
    await until(`${last} is in the hosts file`, () => lookupAddress(node.hostsFile, last), {
      signal,
    })
    const program = await bundleProgram('hosts-reader/main.ts', join(cluster.folder, 'reader'))
    const total = context.amount(1_000_000, 20_000)
    const changes = context.amount(500, 20)
    const churn = { do: 'churn', first: STABLE_ROLES, count: CHURNING_ROLES } as const
    await node.send({ ...churn, everyMs: EVERY_MS })
    context.note(`${CHUNKS.length} readers`)
    const readerOptions = { program, node: node.container, reads: total / CHUNKS.length, changes }
    const reading = CHUNKS.map((chunk) => startReader(context, { ...readerOptions, chunk }))
    // On abort, the readers are removed with the cluster's other containers.
    const results = await Promise.race([Promise.all(reading), rejectOnAbort(signal)])
    const { changes: churnCount } = await node.send({ ...churn, everyMs: 0 })
    node[Symbol.dispose]()

    const observedChanges = results.map((result) => result.changes)
    if (Math.min(...observedChanges) < changes) {
      throw new Error(
        `the file was hardly rewritten: readers saw ${observedChanges.join(' and ')} changes`,
      )
    }
    for (const { sample } of results) if (sample) console.log(`a corrupt read:\n${sample}`)
    const count = (
      name: string,
      fault: keyof ReaderResult['faults'],
      measured: string,
    ): Figure => ({
      name,
      measured,
      unit: '',
      samples: results.map(({ faults }) => faults[fault]),
      target: { of: 'max', atMost: 0 },
    })
    const totalReads = `${results.reduce((sum, result) => sum + result.reads, 0).toLocaleString('en')} reads`
    return [
      {
        name: `${totalReads} of the hosts file: changes seen`,
        measured: `how often each of two readers read different content than in its previous read. Readers are containers that share the node's network, as children do; one reads the whole file at once, the other 4,096 bytes at a time like libc. During that time members joined or left ${churnCount} times, one every ${EVERY_MS} ms, and the agent rewrote the file`,
        unit: '',
        samples: observedChanges,
      },
      count('reads that found an empty file', 'empty', 'reads of no bytes, one sample a reader'),
      count('reads without localhost', 'no localhost', 'reads without the line of localhost'),
      count(
        'reads with a torn line',
        'half a line',
        'reads with a line that is neither from Docker nor a complete line from the agent',
      ),
      count(
        'reads with a wrong address',
        'wrong address',
        'reads in which a role has the address of another role',
      ),
      {
        name: 'time of one read',
        measured: "a reader's time divided by its reads, checking included",
        unit: 'µs',
        samples: results.map(({ ms, reads: readCount }) => (1000 * ms) / readCount),
      },
    ]
  },
}
