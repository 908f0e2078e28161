import type { Serfnode } from '../../src/api/client/index.ts'
import { connectToNode } from '../kit/connect-to-node.ts'
import { startNodes } from '../kit/nodes.ts'
import { createPlainSerfs, type PlainSerf } from '../kit/plain-serfs.ts'
import type { Scenario } from '../kit/scenario.ts'

const NAMES = ['one', 'two', 'three']

const queryNodes = async (api: Serfnode): Promise<number> => {
  const startedAt = performance.now()
  for await (const record of api.ask('where')) {
    if (record.type === 'end' && record.answered !== NAMES.length) {
      throw new Error(`${record.answered} of ${NAMES.length} answered`)
    }
  }
  return performance.now() - startedAt
}

const querySerfs = async ({ serf }: PlainSerf, signal: AbortSignal): Promise<number> => {
  const startedAt = performance.now()
  for await (const { type } of serf.query({ name: 'where' }, signal)) if (type === 'done') break
  return performance.now() - startedAt
}

/** Measures a query that all nodes answer, until it completes. */
export const query: Scenario = {
  name: 'query',
  title: 'three nodes answer a query',
  run: async (context) => {
    const [node] = await startNodes(context, NAMES)
    const [serf] = await createPlainSerfs(context).startAll(NAMES.map((name) => `serf-${name}`))
    const api = await connectToNode(node!.container)
    const [samples, plain]: [number[], number[]] = [[], []]
    try {
      for (let run = 0; run < context.runs(30); run += 1) {
        context.note(`run ${run + 1}`)
        plain.push(await querySerfs(serf!, context.signal))
        samples.push(await queryNodes(api))
      }
    } finally {
      api.close()
    }
    return [
      {
        name: 'three nodes answer a query',
        measured:
          'from the call over the control socket until the query has ended and all three nodes have answered `where`; compared: a call over the RPC of a bare Serf agent in a cluster of three, until Serf reports that the query is done',
        unit: 'ms',
        samples,
        plain: { what: 'bare Serf', samples: plain },
        target: { of: 'median', atMost: 350 },
      },
    ]
  },
}
