// Some applications form a cluster of their own, which exactly one instance must bootstrap. These
// rules decide which node of a role bootstraps that cluster, and which members the others join.

import { getLeaderEpoch } from '../catalog/leader.ts'
import type { Member } from '../catalog/member.ts'
import { nodeDnsName } from '../catalog/node-names.ts'
import { FOUNDED_TAG } from '../catalog/tags.ts'

/** Persisted on the host. `begun`: this node was chosen to found. `done`: it has been up once. */
export type FoundingProgress = 'begun' | 'done'

/**
 * `found`: the application here bootstraps the cluster. `join`: it joins these members, by name or
 * address. `wait`: it may not start yet, and `for` says what it is waiting for.
 */
export type FoundingDecision =
  | { type: 'wait'; for: string }
  | { type: 'found' }
  | { type: 'join'; join: readonly string[] }

type Founder = Pick<Member, 'id' | 'name' | 'addr' | 'tags'>

type FoundingInput = {
  self: Pick<Founder, 'id' | 'name'>
  /** The number of nodes that must see each other before one of them founds. */
  founders: number
  progress: FoundingProgress | undefined
  /** The other live members of the role. */
  others: readonly Founder[]
  /** The ids of the members whose service is up. */
  serving: ReadonlySet<string>
  /** Members of the role that were known before this start. */
  remembered: readonly Founder[]
  /** Whether nodes can be reached by DNS name, which survives a change of address. */
  hasNames: boolean
}

/**
 * Once all founders see each other, each picks the same one: the first member name in alphabetical
 * order. A node that has been up before never founds again.
 */
export const decideFounding = (input: FoundingInput): FoundingDecision => {
  const { self, founders, progress, others, serving, remembered, hasNames } = input
  const toJoinList = (members: readonly Founder[]): string[] => {
    // The leader comes first, because some applications can only join the leader.
    const byLeaderEpoch = (a: Founder, b: Founder) =>
      (getLeaderEpoch(b) ?? 0) - (getLeaderEpoch(a) ?? 0)
    const sorted = [...members].sort((a, b) => byLeaderEpoch(a, b) || (a.name < b.name ? -1 : 1))
    const hosts = sorted.map(({ name, tags, addr }) => {
      const address = tags['service'] ?? tags['ip'] ?? addr
      return (hasNames ? nodeDnsName(name) : undefined) ?? address
    })
    // This node may be remembered under an earlier member name.
    const isOther = (host: string) => host !== nodeDnsName(self.name)
    return [...new Set(hosts)].filter(isOther)
  }
  if (progress === 'begun') return { type: 'found' }
  if (progress === 'done') {
    const join = toJoinList([...others, ...remembered])
    // Some applications bootstrap a new cluster if their join list is empty.
    const isAlone = join.length === 0 && founders > 1
    return isAlone ? { type: 'wait', for: 'another member of its role' } : { type: 'join', join }
  }
  const founded = others.filter(({ tags }) => tags[FOUNDED_TAG] !== undefined)
  const up = founded.filter(({ id }) => serving.has(id))
  if (up.length > 0) return { type: 'join', join: toJoinList(up) }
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
