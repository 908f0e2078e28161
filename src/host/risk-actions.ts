// The calls of the projects API about what one host's death would stop.
import type { ProjectsApi } from '../api/server/projects-api.ts'
import { getRecord, updateRecord } from '../scheduler/records/define-record.ts'
import { reportedCodec } from '../scheduler/records/kinds.ts'
import type { createPolicyActions } from './policy-actions.ts'

const TOPIC = 'risks'

export const createRiskActions = ({
  awaitHost,
  updateState,
}: Parameters<typeof createPolicyActions>[0]): Pick<
  ProjectsApi,
  'risks' | 'markRisksReported'
> => ({
  risks: async () => {
    const { host, view } = await awaitHost(true)
    const hosts = [...view.liveness.values()].filter((each) => each !== 'left').length
    const reported = getRecord(host.table, reportedCodec, TOPIC)?.digest ?? ''
    if (hosts < 2) return { hosts, risks: [], reported }
    const { findRisks } = await import('../policies/risks/find-risks.ts')
    const { findImpacts } = await import('../policies/risks/find-impacts.ts')
    const risks = findRisks(view, host.table.now())
    return { hosts, risks, impacts: findImpacts(view, risks), reported }
  },
  markRisksReported: (digest) =>
    updateState((table) => updateRecord(table, reportedCodec, TOPIC, { digest })),
})
