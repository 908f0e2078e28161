// Connects the scheduler's plan of anchors to this host's engine.

import type { LocalEngine } from '../agent/node/local-node.ts'
import { monotonicNow } from '../lib/time.ts'
import { createAnchorKeeper } from '../runtime/volumes/anchors/anchor-keeper.ts'
import type { HostFacts } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { planAnchors } from '../scheduler/volumes/plan-anchors.ts'
import type { LocalVolumes } from '../scheduler/volumes/volume-records.ts'

type HostAnchorsOptions = {
  engine: LocalEngine
  onChange(): void
  onProblem(topic: string, problem: string | undefined): void
}

export const createHostAnchors = ({ engine, onChange, onProblem }: HostAnchorsOptions) => {
  const keeper = createAnchorKeeper({
    docker: engine.docker,
    image: engine.inspect.Image,
    now: monotonicNow,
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
