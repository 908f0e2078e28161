import { MEMBER_SERVICE, MEMBERS } from '../app/compose-file.ts'
import type { RunningReplica } from '../evidence/engines.ts'
import type { Life } from '../evidence/journal.ts'
import { formatTime } from './violation.ts'

/** A younger member may not count as ready yet, and then never waits. */
const READY_AFTER_MS = 15_000
/** A host may die between its agreement to stay and the stop that it has allowed. */
const AGREEMENT_MS = 5_000

const listMembers = (lives: readonly Life[]): Life[] =>
  lives.filter(({ program }) => program === 'member')

const isAliveAt = ({ from, to, leftAt = Infinity }: Life, at: number): boolean =>
  from <= at && to >= at - AGREEMENT_MS && leftAt > at

/** The planned stops of a member while another was away. */
export const findCostlyStops = (lives: readonly Life[]): string[] =>
  listMembers(lives).flatMap(({ member, host, from, leftAt }) => {
    if (leftAt === undefined || leftAt < from + READY_AFTER_MS) return []
    const others = listMembers(lives).filter((each) => each.member !== member)
    const alive = new Set(others.flatMap((each) => (isAliveAt(each, leftAt) ? each.member : [])))
    if (alive.size === MEMBERS - 1) return []
    return `member ${member} was stopped on ${host} at ${formatTime(leftAt)}, beside ${alive.size} others`
  })

/** The app is installed on one host, so only its very first member may be told that it is founding. */
export const findLateFounders = (lives: readonly Life[]): string[] =>
  listMembers(lives)
    .sort((a, b) => a.from - b.from)
    .slice(1)
    .flatMap(({ member, from, isFounding }) =>
      isFounding ? `member ${member} was founding at ${formatTime(from)}` : [],
    )

/** `ps` tells whether one that is missing is drained. */
export const findMisplacedMembers = (running: readonly RunningReplica[]): string[] => {
  const members = running.filter(({ service }) => service === MEMBER_SERVICE)
  const isOnce = (key: 'host' | 'number'): boolean =>
    new Set(members.map((each) => each[key])).size === members.length
  if (members.length >= MEMBERS - 1 && isOnce('host') && isOnce('number')) return []
  return [`the members are ${members.map(({ number, host }) => `${number} on ${host}`).join(', ')}`]
}
