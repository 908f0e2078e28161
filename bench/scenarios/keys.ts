import { pause } from '../../src/lib/time.ts'
import type { Context, Scenario } from '../kit/context.ts'
import type { Figure } from '../kit/figure.ts'
import { type LoadedCluster, loadedNodes, loadedSerfs } from '../kit/loaded-cluster.ts'
import { until } from '../kit/until.ts'

/** Twenty events a second, by three members in turn. */
const EVERY_MS = 50
/** Events of so long before and after a rotation count with it. */
const AROUND_MS = 1_000
/** An event that has not come after so long does not come any more. */
const HEARD_WITHIN_MS = 10_000
const DONE_WITHIN_MS = 30_000

type Load = { accepted: readonly string[]; refused: () => number; stop: () => Promise<void> }

const startLoad = (cluster: LoadedCluster, name: string, outer: AbortSignal): Load => {
  const accepted: string[] = []
  const stopped = new AbortController()
  const signal = AbortSignal.any([outer, stopped.signal])
  let refused = 0
  const raise = async (payload: string): Promise<void> => {
    try {
      await cluster.raise(payload)
      accepted.push(payload)
    } catch {
      refused += 1
    }
  }
  const run = async (): Promise<void> => {
    for (let at = 0; !signal.aborted; at += 1) {
      void raise(`${name} ${at}`)
      await pause(EVERY_MS, signal)
    }
  }
  const running = run()
  return {
    accepted,
    refused: () => refused,
    stop: async () => {
      stopped.abort()
      await running
    },
  }
}

type Rotation = { tookS: number; doneS: number; events: number; members: number }

const rotateOnce = async (
  cluster: LoadedCluster,
  load: Load,
  signal: AbortSignal,
): Promise<Rotation> => {
  const [first, lostBefore] = [load.accepted.length, cluster.lost()]
  await pause(AROUND_MS, signal)
  const began = performance.now()
  await cluster.rotate()
  const tookS = (performance.now() - began) / 1000
  const isDone = async () => (await cluster.isDone()) || undefined
  await until('the older key is gone', isDone, { signal, withinMs: DONE_WITHIN_MS, everyMs: 50 })
  const doneS = (performance.now() - began) / 1000
  await pause(AROUND_MS, signal)
  const expected = load.accepted.slice(first)
  const missing = () =>
    cluster.heard.flatMap((heard) => expected.filter((payload) => !heard.has(payload))).length
  const allHeard = () => missing() === 0 || undefined
  await until('all is heard', allHeard, { signal, withinMs: HEARD_WITHIN_MS, everyMs: 20 }).catch(
    () => {
      signal.throwIfAborted()
      // They are lost, and counted below.
    },
  )
  const alive = await cluster.alive()
  const members = cluster.lost() - lostBefore + alive.filter((count) => count < 3).length
  return { tookS, doneS, events: missing(), members }
}

type Samples = { rotations: Rotation[]; accepted: number; refused: number }

const measure = async (
  context: Context,
  what: string,
  start: (context: Context) => Promise<LoadedCluster>,
  runs: number,
): Promise<Samples> => {
  const { note, signal } = context
  const cluster = await start(context)
  const load = startLoad(cluster, what, signal)
  const rotations: Rotation[] = []
  try {
    for (let run = 1; run <= runs; run += 1) {
      note(`${what}, rotation ${run}`)
      rotations.push(await rotateOnce(cluster, load, signal))
    }
  } finally {
    await load.stop()
    cluster.close()
  }
  return { rotations, accepted: load.accepted.length, refused: load.refused() }
}

/** The gossip key of three nodes is rotated, again and again, while they raise events. */
export const keys: Scenario = {
  name: 'keys',
  title: 'the gossip key is rotated under load',
  run: async (context) => {
    const runs = context.runs(30)
    const nodes = await measure(context, 'nodes', loadedNodes, runs)
    const serfs = await measure(context, 'bare serfs', loadedSerfs, runs)
    const of = (field: keyof Rotation) => nodes.rotations.map((each) => each[field])
    const plain = (field: keyof Rotation) => ({
      what: 'bare Serf',
      samples: serfs.rotations.map((each) => each[field]),
    })
    const raised = `three nodes raise 20 events a second in turn (${nodes.accepted} in all, ${nodes.refused} more were refused with an error)`
    const figures: Figure[] = [
      {
        name: 'key rotation: events lost',
        measured: `${raised}. Of the events from ${AROUND_MS / 1000} s before a rotation until ${AROUND_MS / 1000} s after the older key is gone, those count that a node has not received ${HEARD_WITHIN_MS / 1000} s later, added up over all three nodes, one sample a rotation; compared: bare Serf agents whose key is changed by the commands install, use and remove (${serfs.accepted} in all, ${serfs.refused} refused)`,
        unit: '',
        samples: of('events'),
        plain: plain('events'),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'key rotation: members lost',
        measured:
          'during the rotation: how often Serf reported to a node that another one is no longer alive, or a node lists fewer than three at the end',
        unit: '',
        samples: of('members'),
        plain: plain('members'),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'key rotation: until all use the new key',
        measured:
          'from the call until the node answers that all members use the new key; compared: until the last of the three commands is answered',
        unit: 's',
        samples: of('tookS'),
        plain: plain('tookS'),
        steps: { 'the older key is gone everywhere': of('doneS') },
      },
    ]
    return figures
  },
}
