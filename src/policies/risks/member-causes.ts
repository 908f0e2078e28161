// Which services with members one host's death would leave with fewer ready ones than they need.

import { isServing, memberName } from '../../scheduler/members/ready-members.ts'
import { groupByService } from '../../scheduler/slots.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { neededMembers } from '../../spec/service/members.ts'
import type { Risk } from '../../views/schema/risk.ts'

export const findMemberRisks = (view: ClusterView): Risk[] =>
  [...groupByService(view.slots)].flatMap(([serviceKey, members]) => {
    const spec = members[0]?.service.spec
    const serving = members.filter((slot) => isServing(slot, view))
    // With fewer it may still work: a single member that has just got company has the only copy.
    if (!spec?.members || serving.length > neededMembers(spec)) return []
    const unready = members.filter((slot) => !serving.includes(slot)).map(memberName)
    return serving.map(({ owner }) => ({
      host: hostName(view.state, owner?.host ?? ''),
      services: [serviceKey],
      code: unready.length > 0 ? 'unready-member' : 'few-members',
      subject: unready.join(' or ') || `${members.length}`,
      sources: [serviceKey],
    }))
  })
