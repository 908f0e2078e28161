import { type FileHandle, mkdir, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { run } from '../../scripts/setup/run.ts'
import { pause } from '../../src/lib/time.ts'
import { until } from '../kit/until.ts'
import { type CrowdMember, isAtGate, isUp, killMember, startMember } from './members.ts'
import type { CrowdRequest, CrowdResult, CrowdSlot } from './protocol.ts'
import { countAlive, type MemberView, nodeView, serfView } from './views.ts'

const EVERY_MS = 20
const POLL = { everyMs: EVERY_MS, signal: new AbortController().signal }
/** The most members that a progress message names. */
const MAX_NAMED = 5
/** Each `serf members` call starts a process, so limit the concurrency. */
const CONCURRENCY = 4

type CrowdOptions = { image: string; folder: string; slots: readonly CrowdSlot[] }

/** Starts all members, measures how long they take to converge, and kills them. */
export const measureCrowd = async (
  request: CrowdRequest,
  options: CrowdOptions,
): Promise<CrowdResult> => {
  const { image, slots } = options
  const { withinMs } = request
  const first = slots[0]!
  const folder = join(options.folder, 'run')
  await mkdir(folder)
  const started: CrowdMember[] = []
  const start = (slot: CrowdSlot): void => {
    started.push(startMember(slot, { image, folder, request, first }))
  }
  /** Starts the agents, which is slow, and then releases all their Serf processes at once. */
  const startNodes = async (): Promise<number> => {
    for (const slot of slots) start(slot)
    await until('all agents wait at the gate', allPass(started, isAtGate), { ...POLL, withinMs })
    const startedAt = performance.now()
    // One line per member. The FIFO stays open, because some members may reach it only now.
    gateFile = await open(gate, 'w')
    await gateFile.write('\n'.repeat(slots.length))
    return startedAt
  }
  /** Serf retries a failed join only after 30 s, so the seed starts before the others. */
  const startSerfs = async (): Promise<void> => {
    start(first)
    await until('the first RPC is up', allPass(started, isUp), { ...POLL, withinMs })
    for (const slot of slots.slice(1)) start(slot)
  }
  const gate = join(folder, 'gate')
  let gateFile: FileHandle | undefined
  await run('mkfifo', [gate])
  try {
    const startedAt = request.kind === 'node' ? await startNodes() : performance.now()
    if (request.kind === 'serf') await startSerfs()
    await until('every RPC port is open', allPass(started, isUp), { ...POLL, withinMs })
    const up = performance.now()
    const convergence = await waitForConvergence(started, request, slots)
    return { upS: (up - startedAt) / 1000, ...convergence }
  } finally {
    await Promise.all(started.map(killMember))
    await gateFile?.close()
    await rm(folder, { recursive: true, force: true, maxRetries: 5 })
  }
}

/** Returns a probe that rechecks the pending members, and is true once all have passed. */
const allPass = (members: readonly CrowdMember[], predicate: (member: CrowdMember) => boolean) => {
  const waiting = new Set(members)
  return (): true | undefined => {
    for (const member of waiting) if (predicate(member)) waiting.delete(member)
    return waiting.size === 0 || undefined
  }
}

const waitForConvergence = async (
  started: readonly CrowdMember[],
  { kind, withinMs }: CrowdRequest,
  slots: readonly CrowdSlot[],
): Promise<Pick<CrowdResult, 'convergedS' | 'missing'>> => {
  const createView = kind === 'node' ? nodeView : serfView
  const views = started.map((member) => createView(member, slots))
  const startedAt = performance.now()
  try {
    for (;;) {
      const missing = await describeMissing(views)
      const elapsedMs = performance.now() - startedAt
      if (missing.length === 0) {
        const incomplete = kind === 'node' ? await findIncompleteLists(started, slots.length) : []
        if (incomplete.length === 0) return { convergedS: elapsedMs / 1000, missing: [] }
        if (elapsedMs > withinMs) return { missing: incomplete }
      } else if (elapsedMs > withinMs) return { missing }
      await pause(EVERY_MS)
    }
  } finally {
    for (const view of views) view.close()
  }
}

/** Queries the members sequentially: fifty requests at once would slow them down. */
const describeMissing = async (views: readonly MemberView[]): Promise<string[]> => {
  const problems: string[] = []
  for (const { member, findMissing } of views) {
    const missing = await findMissing()
    if (missing.length > 0) problems.push(`${member.slot.name} is missing ${formatNames(missing)}`)
    if (problems.length > MAX_NAMED) break
  }
  return problems
}

/** Finds members whose Serf list is incomplete. Called once the hosts files are complete. */
const findIncompleteLists = async (
  started: readonly CrowdMember[],
  count: number,
): Promise<string[]> => {
  const incomplete: string[] = []
  const waiting = [...started]
  const worker = async (): Promise<void> => {
    for (let next = waiting.shift(); next; next = waiting.shift()) {
      const alive = await countAlive(next)
      if (alive !== count) incomplete.push(`serf of ${next.slot.name} lists ${alive}`)
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, worker))
  return incomplete
}

const formatNames = (names: readonly string[]): string =>
  names.length > MAX_NAMED ? `${names.length}` : names.join(' ')
