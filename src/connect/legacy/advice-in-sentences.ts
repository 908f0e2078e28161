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

const splitField = <
  Key extends string,
  Holder extends Pick<Advice, 'steps'> & { [K in Key]?: string | undefined },
>(
  holder: Holder,
  key: Key,
): Holder => {
  const { text, steps } = splitAdvice(holder[key] ?? '')
  return steps && !holder.steps ? { ...holder, [key]: text, steps } : holder
}

export const withFailureSteps = (failure: RequestFailure): RequestFailure =>
  splitField(failure, 'detail')

export const withPlacementSteps = <View extends PlacementView>(placement: View): View => ({
  ...placement,
  replicas: placement.replicas.map((replica) => splitField(replica, 'stuck')),
})

export const withTroubleSteps = (service: ServiceView): ServiceView =>
  service.trouble ? { ...service, trouble: splitField(service.trouble, 'reason') } : service
