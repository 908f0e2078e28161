// Connects the scheduler's plan of anchors to this host's engine.

import type { RuntimeDocker } from '../runtime/docker.ts'
import { createAnchorKeeper } from '../runtime/volumes/anchors/anchor-keeper.ts'
import type { HostFacts } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { planAnchors } from '../scheduler/volumes/plan-anchors.ts'
import type { LocalVolumes } from '../scheduler/volumes/volume-records.ts'
import type { ProblemReporter } from './environment.ts'

type HostAnchorsOptions = {
  docker: RuntimeDocker
  image: string
  now(): number
  onChange(): void
  onProblem: ProblemReporter
}

export const createHostAnchors = ({
  docker,
  image,
  now,
  onChange,
  onProblem,
}: HostAnchorsOptions) => {
  const keeper = createAnchorKeeper({
    docker,
    image,
    now,
    onApplied: onChange,
    onProblem: (problem) => onProblem('anchors', problem),
  })
  return {
    settled: keeper.settled,
    /** Returns the time at which to call it again. */
    update: (view: ClusterView, local: LocalVolumes): number =>
      keeper.update(planAnchors(view, local)),
    facts: (): Pick<HostFacts, 'anchored'> => {
      const anchored = keeper.services()
      return anchored.length > 0 ? { anchored } : {}
    },
  }
}

export type HostAnchors = ReturnType<typeof createHostAnchors>
