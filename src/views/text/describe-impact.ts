import { formatAge } from '../../spec/units.ts'
import type { Impact } from '../schema/risk.ts'

const LOSSES: Readonly<Record<string, string>> = {
  none: 'nothing',
  'since-copy': 'its writes since the last standby copy',
  unreplicated: 'what its program has not replicated',
  all: 'its data on that host, back to the last backup',
}

export const describeImpact = ({ service, outage_s, waits_for, loss, loss_s }: Impact): string => {
  const time =
    outage_s === undefined
      ? 'down until you act'
      : `disturbed for about ${formatAge(outage_s * 1000)}`
  const cause = waits_for ? ` (by ${waits_for})` : ''
  const period = loss_s === undefined ? '' : `, made every ${formatAge(loss_s * 1000)}`
  return `${service}: ${time}${cause}; loses ${LOSSES[loss] ?? loss}${period}`
}
