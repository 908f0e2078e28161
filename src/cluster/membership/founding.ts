import { getLeaderEpoch } from '../catalog/leader.ts'
import type { Member } from '../catalog/member.ts'
import { nodeDnsName } from '../catalog/node-names.ts'
import { FOUNDED_TAG } from '../catalog/tags.ts'

/** What is remembered on this host: `begun`: this node was chosen; `done`: it has been up once. */
export type FoundingProgress = 'begun' | 'done'

/**
 * Some programs form a cluster of their own. `found`: the program here starts it; `join`: it joins these members,
 * by name or address; `wait`: it starts later, when this is there.
 */
export type FoundingDecision =
  | { type: 'wait'; for: string }
  | { type: 'found' }
  | { type: 'join'; join: readonly string[] }

type Founder = Pick<Member, 'id' | 'name' | 'addr' | 'tags'>

/**
 * Exactly one of `founders` nodes founds. All of them must see each other first, and then each comes to the
 * same: the first name in the order of letters. Whoever was there once never founds again. `others`: live
 * members of the role; `remembered`: those who were there before.
 */
export const decideFounding = ({
  self,
  founders,
  note,
  others,
  serving,
  remembered,
  hasNames,
}: {
  self: Pick<Founder, 'id' | 'name'>
  founders: number
  note: FoundingProgress | undefined
  others: readonly Founder[]
  /** The ids of those whose service is up. */
  serving: ReadonlySet<string>
  remembered: readonly Founder[]
  /** Nodes can be reached by their names, which stay when addresses change. */
  hasNames: boolean
}): FoundingDecision => {
  const namesOf = (some: readonly Founder[]): string[] => {
    // Who leads comes first: some programs can join that one alone.
    const byClaim = (a: Founder, b: Founder) => (getLeaderEpoch(b) ?? 0) - (getLeaderEpoch(a) ?? 0)
    const sorted = [...some].sort((a, b) => byClaim(a, b) || (a.name < b.name ? -1 : 1))
    const called = sorted.map(({ name, tags, addr }) => {
      const address = tags['service'] ?? tags['ip'] ?? addr
      return (hasNames ? nodeDnsName(name) : undefined) ?? address
    })
    // It may have been another member before.
    const isOther = (one: string) => one !== nodeDnsName(self.name)
    return [...new Set(called)].filter(isOther)
  }
  if (note === 'begun') return { type: 'found' }
  if (note === 'done') {
    const join = namesOf([...others, ...remembered])
    // Some programs found a new cluster when they have nobody to join.
    const isAlone = join.length === 0 && founders > 1
    return isAlone ? { type: 'wait', for: 'another member of its role' } : { type: 'join', join }
  }
  const founded = others.filter(({ tags }) => tags[FOUNDED_TAG] !== undefined)
  const up = founded.filter(({ id }) => serving.has(id))
  if (up.length > 0) return { type: 'join', join: namesOf(up) }
  const [first] = founded
  if (first) return { type: 'wait', for: `${first.name}, which is founding the role` }
  const missing = founders - others.length - 1
  if (missing > 0) {
    return { type: 'wait', for: `${missing} more ${missing === 1 ? 'founder' : 'founders'}` }
  }
  const [chosen] = [self, ...others].sort((a, b) => (a.id < b.id ? -1 : 1))
  if (chosen === self) return { type: 'found' }
  return { type: 'wait', for: `${(chosen as Founder).name}, which is founding the role` }
}
