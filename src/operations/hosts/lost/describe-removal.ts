// The plan of `host rm`, for people and as JSON. Pure.
import { formatAdvice } from '../../../lib/steps.ts'
import { describeCopy, listComingFailovers } from '../../../views/diagnosis/copy-notes.ts'
import { listVolumes, nameOfHost } from '../../../views/diagnosis/custody-notes.ts'
import { describeCopyStart } from '../../volumes/choose-copy.ts'
import { describeHostData } from '../describe-host-data.ts'
import type { RemovalPlan } from './check-removal.ts'
import { inheritedLabels, type RemovalEffect } from './plan-removal.ts'

/** `serfnode` begins each command, and `replacement` names the new machine. */
export type PlanWording = { serfnode: string; clock: number; replacement?: string | undefined }

export const describeRemoval = (plan: RemovalPlan, wording: PlanWording): string[] => {
  const { placement, lost, effects } = plan
  const has = (...types: RemovalEffect['type'][]): boolean =>
    effects.some(({ type }) => types.includes(type))
  const labels = Object.entries(inheritedLabels(lost))
    .map((label) => label.join('='))
    .join(', ')
  const data = describeHostData(placement, lost.id).join(', ')
  const hasFailover = listComingFailovers(placement, lost.id).length > 0
  const lines = [
    ...effects.map((effect) => describeEffect(effect, plan, wording)),
    wording.replacement &&
      `${wording.replacement} takes its place${labels && `, with the labels ${labels}`}`,
    data && `the cluster gives up these volumes on ${lost.name}: ${data}`,
    effects.length === 0 && !data && 'no service waits for its data',
    (has('empty', 'lose-volume') || effects.some((each) => each.type === 'wait' && !each.copy)) &&
      `to restore a volume: ${wording.serfnode} backup restore SERVICE, or ${wording.serfnode} volume import PROJECT/SERVICE ARCHIVE`,
    has('empty') &&
      `a service whose image or project files only ${lost.name} had starts after the next: ${wording.serfnode} up`,
    ...lost.warnings.map((warning) => `note that ${warning}`),
    !lost.left &&
      `if ${lost.name} is only rebooting or cut off, wait for it instead: that loses nothing${hasFailover ? ' if it is back before the failover' : ''}`,
  ]
  return [`removing ${lost.name} means:`, ...lines.flatMap((line) => (line ? `  ${line}` : []))]
}

export const describeEffect = (
  effect: RemovalEffect,
  { placement, lost, effects }: RemovalPlan,
  { serfnode, clock, replacement }: PlanWording,
): string => {
  const [services, data] = [effect.services.join(', '), listVolumes({ volumes: effect.data })]
  const promote = `${serfnode} promote ${effect.services[0] ?? 'SERVICE'}`
  const isPinned = effects.some((each) => each.type === 'pinned' && each.services[0] === services)
  switch (effect.type) {
    case 'promote':
      return `${describeCopyStart(effect.copy, placement, clock)}${effect.afterRemoval ? `; it needs a majority, so ${lost.name} is ${replacement ? 'replaced' : 'removed'} first` : ''}`
    case 'refused':
      return formatAdvice({ text: `${services}: ${effect.reason}`, steps: effect.steps }, serfnode)
    case 'wait':
      if (!effect.copy)
        return `${services} has no copy of ${data}, and will wait until you restore a backup; to start it empty instead: ${serfnode} volume forget ${effect.data[0]}`
      return `${services} has a copy, and will wait${effect.copy.services.length > 0 ? '' : ' after its next up'} (${describeCopy(effect.copy, placement)}) until you run: ${promote}`
    case 'empty':
      return `${services} will start elsewhere with empty volumes${isPinned ? ', once a host fits' : ''}${data && `: ${data} has no copy`}`
    case 'refill':
      return `${services}.${effect.member} starts empty on ${replacement ? 'the new host' : 'a host without another member, once there is one'}, and fills again from the other members${effect.ready < effect.needed ? `; but ${effect.ready} of them ${effect.ready === 1 ? 'is' : 'are'} ready and it needs ${effect.needed}, so ${data} may have writes that they lack` : ''}`
    case 'return':
      return `${services || data} will stay on ${nameOfHost(placement, effect.host)}, which still has the data that ${lost.name} was to take over`
    case 'lose-volume':
      return `${services} loses ${data}, which has no copy; if a later up needs that volume, it is empty`
    case 'lose-folder':
      return `${services} loses the folder ${data}, which has no copy; put a backup at that path on another host, or the next up creates it anew`
    case 'start':
      return `${services} was stopped on ${lost.name}, and will not stay stopped`
    case 'pinned':
      return `${services} cannot run ${replacement ? 'unless the new host fits it' : 'on any other host'}: ${effect.reason}`
    case 'standby':
      return `${services} loses its standby copy, and gets a new one ${effect.namesHost ? `only on a host called ${lost.name}, until you change its standby.host` : 'if another host fits'}`
  }
}

export const toRemovalJson = (plan: RemovalPlan, wording: PlanWording): object => {
  const { id, name } = plan.lost
  const effects = plan.effects.map((effect) => {
    const { type, services, data } = effect
    const copy = 'copy' in effect ? effect.copy : undefined
    return {
      type,
      services,
      data,
      copy: copy && {
        host: nameOfHost(plan.placement, copy.to),
        state: copy.state,
        taken: copy.taken,
      },
      text: describeEffect(effect, plan, wording),
    }
  })
  return { host: { id, name, labels: inheritedLabels(plan.lost) }, effects }
}
