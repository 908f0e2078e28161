import { type FileHandle, mkdir, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { run } from '../../scripts/setup/run.ts'
import { pause } from '../../src/lib/time.ts'
import { until } from '../kit/until.ts'
import { isAtGate, isUp, killMember, type Started, startMember } from './members.ts'
import type { Order, Outcome, Place } from './orders.ts'
import { countAlive, nodeView, serfView, type View } from './views.ts'

const EVERY_MS = 20
const LOOK = { everyMs: EVERY_MS, signal: new AbortController().signal }
/** As many views are named as a note has room for. */
const NAMED = 5
/** `serf members` is a program each time: not fifty at once. */
const AT_ONCE = 4

export type CrowdOptions = { image: string; folder: string; places: readonly Place[] }

/** Starts the whole crowd, measures until all see all, and ends it. */
export const measureCrowd = async (order: Order, options: CrowdOptions): Promise<Outcome> => {
  const { image, places } = options
  const { withinMs } = order
  const first = places[0]!
  const folder = join(options.folder, 'run')
  await mkdir(folder)
  const started: Started[] = []
  const start = (place: Place): void => {
    started.push(startMember(place, { image, folder, order, first }))
  }
  /** The agents, which take this machine a while; when all are there, their serfs at once. */
  const startNodes = async (): Promise<number> => {
    for (const place of places) start(place)
    await until('all agents are there', every(started, isAtGate), { ...LOOK, withinMs })
    const began = performance.now()
    // A line for each; some may come to it only now.
    opened = await open(gate, 'w')
    await opened.write('\n'.repeat(places.length))
    return began
  }
  /** One that finds no seed tries again after 30 s: the first one is there before the others. */
  const startSerfs = async (): Promise<void> => {
    start(first)
    await until('the first RPC is up', every(started, isUp), { ...LOOK, withinMs })
    for (const place of places.slice(1)) start(place)
  }
  const gate = join(folder, 'gate')
  let opened: FileHandle | undefined
  await run('mkfifo', [gate])
  try {
    const began = order.kind === 'node' ? await startNodes() : performance.now()
    if (order.kind === 'serf') await startSerfs()
    await until('the RPC of each is up', every(started, isUp), { ...LOOK, withinMs })
    const up = performance.now()
    const seen = await untilAllSeen(started, order, places)
    return { upS: (up - began) / 1000, ...seen }
  } finally {
    await Promise.all(started.map(killMember))
    await opened?.close()
    await rm(folder, { recursive: true, force: true, maxRetries: 5 })
  }
}

/** Looks at those again of which it was not so; undefined as long as there are any. */
const every = (members: readonly Started[], isSo: (member: Started) => boolean) => {
  const waiting = new Set(members)
  return (): true | undefined => {
    for (const member of waiting) if (isSo(member)) waiting.delete(member)
    return waiting.size === 0 || undefined
  }
}

const untilAllSeen = async (
  started: readonly Started[],
  { kind, withinMs }: Order,
  places: readonly Place[],
): Promise<Pick<Outcome, 'allS' | 'lacking'>> => {
  const viewOf = kind === 'node' ? nodeView : serfView
  const views = started.map((member) => viewOf(member, places))
  const began = performance.now()
  try {
    for (;;) {
      const lacking = await lackingIn(views)
      const at = performance.now() - began
      if (lacking.length === 0) {
        const short = kind === 'node' ? await shortLists(started, places.length) : []
        if (short.length === 0) return { allS: at / 1000, lacking: [] }
        if (at > withinMs) return { lacking: short }
      } else if (at > withinMs) return { lacking }
      await pause(EVERY_MS)
    }
  } finally {
    for (const view of views) view.close()
  }
}

/** One after the other: fifty answers at once would hold up those who give them. */
const lackingIn = async (views: readonly View[]): Promise<string[]> => {
  const all: string[] = []
  for (const { member, lacks } of views) {
    const lacking = await lacks()
    if (lacking.length > 0) all.push(`${member.place.name} lacks ${few(lacking)}`)
    if (all.length > NAMED) break
  }
  return all
}

/** The hosts files have all; that the lists of serf have them too is looked at afterwards. */
const shortLists = async (started: readonly Started[], count: number): Promise<string[]> => {
  const short: string[] = []
  const waiting = [...started]
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next; next = waiting.shift()) {
      const alive = await countAlive(next)
      if (alive !== count) short.push(`serf of ${next.place.name} lists ${alive}`)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, work))
  return short
}

const few = (names: readonly string[]): string =>
  names.length > NAMED ? `${names.length}` : names.join(' ')
