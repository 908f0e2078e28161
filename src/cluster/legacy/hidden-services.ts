// Up to 1.0.0, for running hosts. A node of the preview has no tag `stopping`, but hides its service
// before it stops.
import type { JoinCandidate } from '../join/join-targets.ts'

const isServing = ({ tags }: JoinCandidate): boolean => tags?.['service'] !== undefined

/** Knows the live members that have advertised a service at some time, and no longer do. */
export const trackHiddenServices = () => {
  let hadService = new Set<string>()
  return {
    observe: (alive: readonly JoinCandidate[]): void => {
      const known = alive.filter((member) => hadService.has(member.id) || isServing(member))
      hadService = new Set(known.map(({ id }) => id))
    },
    includes: (member: JoinCandidate): boolean => hadService.has(member.id) && !isServing(member),
  }
}
