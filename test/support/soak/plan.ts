// The steps of a soak test are a pure function of its seed and its kinds. Timing decides only how many of
// them fit into a run.
import { createRandom } from '../random.ts'
import type { Action, Fault, Kind, Overlap, Target } from './kinds/kind.ts'

type Random = ReturnType<typeof createRandom>

/** A fault, an action, or both. */
export type Step = Overlap & {
  /** From 1. */
  number: number
  target: Target
  fault?: Fault
  action?: Action
  /** From the beginning of one to that of the other. */
  gapMs: number
  /** If set, the fault ends after this time, perhaps before the cluster has noticed it. */
  briefMs?: number
  /** For the choices that a kind makes itself. */
  seed: number
}

const TARGETS: readonly Target[] = ['database', 'singleton', 'bystander']
const OVERLAPS: readonly Overlap[] = [true, false].flatMap((actionIsFirst) =>
  [true, false].map((isOnTarget) => ({ actionIsFirst, isOnTarget })),
)
/** About as long as an update takes, and as Serf needs to declare a host dead. */
const MAX_GAP_MS = 10_000
const MAX_BRIEF_MS = 12_000

/** Deals each card once before any comes again. Undefined if there are no cards. */
const createDeck = <T>(cards: readonly T[], { below }: Random): (() => T | undefined) => {
  const left: T[] = []
  return () => {
    if (left.length === 0) left.push(...cards)
    return left.splice(below(left.length), 1)[0]
  }
}

export const planSteps = (seed: number, kinds: readonly Kind[], count: number): Step[] => {
  const random = createRandom(seed)
  const { below, pick } = random
  const dealKind = createDeck(kinds, random)
  const dealAction = createDeck(
    kinds.filter((kind) => kind.type === 'action'),
    random,
  )
  const targetDecks = new Map(
    kinds.map((kind) => [kind, createDeck(('targets' in kind && kind.targets) || TARGETS, random)]),
  )

  const planFault = (fault: Fault): Partial<Step> => {
    const overlap = pick(OVERLAPS.filter(fault.allows ?? (() => true)))
    const dealt = overlap && below(4) > 0 ? dealAction() : undefined
    const action = dealt && !fault.excludes?.includes(dealt.name) ? dealt : undefined
    const isBrief = !fault.isInstant && (fault.outlast === undefined || below(4) === 0)
    return {
      fault,
      ...(action && { action, ...overlap, gapMs: below(MAX_GAP_MS) }),
      ...(isBrief && { briefMs: below(MAX_BRIEF_MS) }),
    }
  }

  return Array.from({ length: count }, (_, index) => {
    const kind = dealKind()
    if (!kind) throw new RangeError('a plan without kinds')
    return {
      number: index + 1,
      target: targetDecks.get(kind)?.() ?? 'database',
      ...pick(OVERLAPS),
      gapMs: 0,
      seed: below(2 ** 31),
      ...(kind.type === 'fault' ? planFault(kind) : { action: kind }),
    }
  })
}

/** More than any machine manages. */
const STEPS_PER_MINUTE = 10

/** Enough steps for a run of `minutes`, beginning with the step `from`. */
export const planSoak = (options: {
  seed: number
  minutes: number
  kinds: readonly Kind[]
  from?: number
}): Step[] => {
  const { seed, minutes, kinds, from = 1 } = options
  return planSteps(seed, kinds, from - 1 + minutes * STEPS_PER_MINUTE).slice(from - 1)
}

export const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

export const describeStep = (step: Step): string => {
  const { number, target, fault, action, actionIsFirst, isOnTarget, gapMs, briefMs } = step
  const duration = briefMs === undefined ? '' : ` for ${formatSeconds(briefMs)}`
  const parts = [
    fault && `${fault.name}${duration}`,
    action && `${action.name} from ${isOnTarget ? 'there' : 'another host'}`,
  ].filter(Boolean)
  if (actionIsFirst) parts.reverse()
  return `step ${number}, at the ${target} host: ${parts.join(`, after ${formatSeconds(gapMs)} `)}`
}
