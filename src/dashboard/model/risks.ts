import { describeRisks, groupRisks, toRiskHeadline } from '../../views/text/describe-risks.ts'
import type { ClusterData } from '../cluster-data.ts'
import type { DashboardRisks } from '../protocol.ts'
import { withPlainReason } from './plain-model.ts'

const MAX_NAMES = 8

/** The risks leave out the services that are down already, which must not read as good news. */
export const toDashboardRisks = (
  { risks }: ClusterData,
  downCount: number,
): DashboardRisks | undefined =>
  risks && {
    headline: `${downCount > 0 ? `apart from the ${downCount} down now, ` : ''}${toRiskHeadline(risks)}`,
    causes: groupRisks(risks).map((group) => withPlainReason(describeRisks(group, MAX_NAMES))),
  }
