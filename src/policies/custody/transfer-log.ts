import { formatAdvice } from '../../lib/steps.ts'
import { custodyCodec } from '../../scheduler/records/kinds.ts'
import { type ClusterView, isSyncing } from '../../scheduler/view.ts'
import { listTransferEvents } from '../../views/transfer-events.ts'
import type { CustodyContext } from './custody-context.ts'
import { listDuties } from './handover-duties.ts'

/** Returns the function that logs the events of a view which the view before did not have. */
export const createTransferLog = ({ self, table, log }: CustodyContext) => {
  const hasRunBefore = Boolean(table.get(custodyCodec.key(self))?.value)
  /** An earlier agent has logged what the first view has, except a handover that this host has missed. */
  const isUnlogged = (view: ClusterView, id: string): boolean =>
    !hasRunBefore || listDuties(view).some(({ handover }) => handover.id === id)
  let known: ReadonlyMap<string, unknown> | undefined
  return (view: ClusterView): void => {
    const events = listTransferEvents(view)
    for (const [key, { level, transfer, ...advice }] of events) {
      const isNew = known ? !known.has(key) : isUnlogged(view, transfer.id)
      // What a host learns at its start may be long past, so it logs only its own part of that.
      const isRelevant = (known && !isSyncing(view)) || [transfer.from, transfer.to].includes(self)
      if (isNew && isRelevant)
        log[level === 'warn' ? 'warn' : 'info']({ transfer: transfer.id }, formatAdvice(advice))
    }
    known = events
  }
}
