// Up to 1.9.4, for running hosts. Their sentences end in advice with commands. It is split off into
// steps, so that those commands go to the cluster that the user addressed.
import type { Advice, NextStep } from '../../lib/steps.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { RequestFailure } from '../api/node-error.ts'

/** A reason may quote Docker or a user's file, so a command has only plain words. */
const STEP = /^(.+): (serfnode [\w ./=@-]+)$/
const FOR_ONE_MACHINE = /\b(there|here|run on .+)$/

const toStep = (clause: string): NextStep => {
  const [, text = clause, command] = STEP.exec(clause) ?? []
  return {
    text,
    ...(command && { command }),
    ...(command && FOR_ONE_MACHINE.test(text) && { is_local: true }),
  }
}

/** `formatAdvice` gives the sentence back. */
export const splitAdvice = (sentence: string): Advice => {
  const clauses = sentence.split('; ')
  const first = clauses.findIndex((clause, index) => index > 0 && STEP.test(clause))
  if (first < 0) return { text: sentence }
  return { text: clauses.slice(0, first).join('; '), steps: clauses.slice(first).map(toStep) }
}

/** Moves the advice of these fields into `steps`. */
const splitFields = <Holder extends Pick<Advice, 'steps'>>(
  holder: Holder,
  ...keys: (keyof Holder)[]
): Holder => {
  let result = holder
  for (const key of keys) {
    const { text, steps } = splitAdvice(String(holder[key] ?? ''))
    if (steps) result = { ...result, [key]: text, steps: [...(result.steps ?? []), ...steps] }
  }
  return result
}

export const withFailureSteps = (failure: RequestFailure): RequestFailure =>
  splitFields(failure, 'detail')

/** A current node also passes on what an older host has stored. */
export const withPlacementSteps = <View extends PlacementView>(placement: View): View => {
  const { replicas, custody } = placement
  return {
    ...placement,
    replicas: replicas.map((replica) => splitFields(replica, 'stuck')),
    ...(custody && {
      custody: {
        ...custody,
        moves: custody.moves?.map((move) => splitFields(move, 'error')),
        standbys: custody.standbys?.map((standby) => splitFields(standby, 'error', 'obstacle')),
      },
    }),
  }
}

export const withTroubleSteps = (service: ServiceView): ServiceView =>
  service.trouble ? { ...service, trouble: splitFields(service.trouble, 'reason') } : service
