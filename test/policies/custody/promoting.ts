// What a user sees of a simulated cluster, and the steps of `serfnode promote`.
import assert from 'node:assert/strict'
import { describeError } from '../../../src/lib/errors.ts'
import { formatAdvice } from '../../../src/lib/steps.ts'
import { chooseCopy, describePromotion } from '../../../src/operations/volumes/choose-copy.ts'
import { diagnoseCluster } from '../../../src/views/diagnosis/cluster-diagnosis.ts'
import type { ProblemKind } from '../../../src/views/diagnosis/problem.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import type { CustodySimulation } from './simulated-custody.ts'

const look = (sim: CustodySimulation) => {
  const { view, table } = sim.hosts.find(({ isOn }) => isOn)!
  const [placement, services] = [toPlacementView(view!, 0), toServiceViews(view!, new Map())]
  return { placement, services, members: [], clock: table.now() }
}

export const placementOf = (sim: CustodySimulation) => look(sim).placement

/** With its steps. Empty without such a fault. */
export const detailOf = (sim: CustodySimulation, kind: ProblemKind, laterMs = 0): string => {
  const input = look(sim)
  return diagnoseCluster({ ...input, clock: input.clock + laterMs })
    .flatMap((problem) => [problem, ...problem.symptoms])
    .flatMap((fault) =>
      fault.kind === kind ? formatAdvice({ text: `${fault.detail}`, steps: fault.steps }) : [],
    )
    .join('\n')
}

/** For `assert.throws` and `assert.rejects`: the error as it is printed, with its steps. */
export const printing =
  (pattern: RegExp) =>
  (error: unknown): true => {
    assert.match(describeError(error), pattern)
    return true
  }

/** Why the first replica waits, as that host sees it, with the steps. */
export const blockOf = (sim: CustodySimulation, id: string): string => {
  const { blocked = '', steps } = sim.host(id).view!.slots[0]!
  return formatAdvice({ text: blocked, steps })
}

export const lose = async (sim: CustodySimulation, ...ids: string[]): Promise<void> => {
  for (const id of ids) sim.host(id).kill()
  await sim.run(12_000)
}

export const findVolume = (sim: CustodySimulation, id: string, prefix: string): string =>
  [...sim.host(id).data].findLast((name) => name.startsWith(prefix))!

/** Resolves to the question that the user has agreed to. */
export const promoteDb = async (sim: CustodySimulation, name?: string): Promise<string> => {
  const { placement, clock } = look(sim)
  const copy = chooseCopy(placement, 'shop/db', { copy: name })
  const request = { id: copy.id, volume: copy.volumes[0], replace: name !== undefined }
  const result = sim.ask(copy.to, (custodian, view) => custodian.promote(view, request))
  const accepted = result.then(() => Object.assign(sim.ledger, { mayLag: true }))
  await Promise.allSettled([accepted, sim.run(2_000)])
  await accepted
  return describePromotion(copy, placement, clock)
}
