import { pause } from '../../src/lib/time.ts'
import { type LoadedCluster, loadedNodes, loadedSerfs } from '../kit/loaded-cluster.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

/** Twenty events a second, from three members in turn. */
const EVERY_MS = 50
/** Events within this margin before and after a rotation count towards it. */
const MARGIN_MS = 1_000
/** An event that has not arrived after this time counts as lost. */
const DELIVERY_TIMEOUT_MS = 10_000
const DONE_WITHIN_MS = 30_000

type EventLoad = { accepted: readonly string[]; refused: () => number; stop: () => Promise<void> }

const startLoad = (cluster: LoadedCluster, name: string, outer: AbortSignal): EventLoad => {
  const accepted: string[] = []
  const stopped = new AbortController()
  const signal = AbortSignal.any([outer, stopped.signal])
  let refused = 0
  const emit = async (payload: string): Promise<void> => {
    try {
      await cluster.emit(payload)
      accepted.push(payload)
    } catch {
      refused += 1
    }
  }
  const run = async (): Promise<void> => {
    for (let index = 0; !signal.aborted; index += 1) {
      void emit(`${name} ${index}`)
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
  load: EventLoad,
  signal: AbortSignal,
): Promise<Rotation> => {
  const [first, lostBefore] = [load.accepted.length, cluster.lost()]
  await pause(MARGIN_MS, signal)
  const startedAt = performance.now()
  await cluster.rotate()
  const tookS = (performance.now() - startedAt) / 1000
  const isDone = async () => (await cluster.isDone()) || undefined
  await until('the old key is gone', isDone, { signal, withinMs: DONE_WITHIN_MS, everyMs: 50 })
  const doneS = (performance.now() - startedAt) / 1000
  await pause(MARGIN_MS, signal)
  const expected = load.accepted.slice(first)
  const missing = () =>
    cluster.received.flatMap((received) => expected.filter((payload) => !received.has(payload)))
      .length
  const allReceived = () => missing() === 0 || undefined
  await until('all events have arrived', allReceived, {
    signal,
    withinMs: DELIVERY_TIMEOUT_MS,
    everyMs: 20,
  }).catch(() => {
    signal.throwIfAborted()
    // The missing events are counted as lost below.
  })
  const alive = await cluster.alive()
  const members = cluster.lost() - lostBefore + alive.filter((count) => count < 3).length
  return { tookS, doneS, events: missing(), members }
}

type RotationSamples = { rotations: Rotation[]; accepted: number; refused: number }

const measure = async (
  context: ScenarioContext,
  label: string,
  start: (context: ScenarioContext) => Promise<LoadedCluster>,
  runs: number,
): Promise<RotationSamples> => {
  const { note, signal } = context
  const cluster = await start(context)
  const load = startLoad(cluster, label, signal)
  const rotations: Rotation[] = []
  try {
    for (let run = 1; run <= runs; run += 1) {
      note(`${label}, rotation ${run}`)
      rotations.push(await rotateOnce(cluster, load, signal))
    }
  } finally {
    await load.stop()
    cluster.close()
  }
  return { rotations, accepted: load.accepted.length, refused: load.refused() }
}

/** Rotates the gossip key of three nodes repeatedly while they emit events. */
export const keys: Scenario = {
  name: 'keys',
  title: 'the gossip key is rotated under load',
  run: async (context) => {
    const runs = context.runs(30)
    const nodes = await measure(context, 'nodes', loadedNodes, runs)
    const serfs = await measure(context, 'bare serfs', loadedSerfs, runs)
    const pick = (field: keyof Rotation) => nodes.rotations.map((rotation) => rotation[field])
    const plain = (field: keyof Rotation) => ({
      what: 'bare Serf',
      samples: serfs.rotations.map((rotation) => rotation[field]),
    })
    const loadText = `three nodes emit 20 events a second in turn (${nodes.accepted} in all, ${nodes.refused} more were refused with an error)`
    const figures: Figure[] = [
      {
        name: 'key rotation: events lost',
        measured: `${loadText}. Of the events from ${MARGIN_MS / 1000} s before a rotation until ${MARGIN_MS / 1000} s after the old key is gone, those count that a node has not received ${DELIVERY_TIMEOUT_MS / 1000} s later, summed over all three nodes, one sample a rotation; compared: bare Serf agents whose key is changed by the commands install, use and remove (${serfs.accepted} in all, ${serfs.refused} refused)`,
        unit: '',
        samples: pick('events'),
        plain: plain('events'),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'key rotation: members lost',
        measured:
          'during the rotation: how often Serf reported to a node that another one is no longer alive, or a node lists fewer than three at the end',
        unit: '',
        samples: pick('members'),
        plain: plain('members'),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'key rotation: until all use the new key',
        measured:
          'from the call until the node answers that all members use the new key; compared: until the last of the three commands is answered',
        unit: 's',
        samples: pick('tookS'),
        plain: plain('tookS'),
        steps: { 'the old key is gone everywhere': pick('doneS') },
      },
    ]
    return figures
  },
}
