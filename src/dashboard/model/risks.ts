import { describeRisks, groupRisks, toRiskHeadline } from '../../views/text/describe-risks.ts'
import type { ClusterData } from '../cluster-data.ts'
import type { DashboardRisks } from '../protocol.ts'

const MAX_NAMES = 8

export const toDashboardRisks = ({ risks }: ClusterData): DashboardRisks | undefined =>
  risks && {
    headline: toRiskHeadline(risks),
    causes: groupRisks(risks).map((group) => describeRisks(group, MAX_NAMES)),
  }
