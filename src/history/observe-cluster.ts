import { isDown } from '../scheduler/liveness.ts'
import { groupByService, type Slot } from '../scheduler/slots.ts'
import { hostName, type ServiceRecord } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import type { Observation, Observations, StatusLevel } from './timeline.ts'

type Said = [level: StatusLevel, text: string, gist?: string] | undefined

const ofHost = (id: string, { work, presence }: ClusterView): Said => {
  if (isDown(presence.get(id))) return ['down', 'is gone']
  if (presence.get(id) !== 'here') return undefined
  return work.orders.get(id)?.isDrained ? ['off', 'is drained'] : ['ok', 'is up']
}

const ofVersion = ({ spec, before, refused, isGoing, isBack }: ServiceRecord): Said => {
  const version = `${spec.image}, version ${spec.version.slice(0, 6)}`
  if (isGoing) return ['off', 'is removed']
  if (refused)
    return ['warn', `goes back to ${version}, because its update failed: ${refused.reason}`]
  return before
    ? ['busy', `is being ${isBack ? 'rolled back' : 'updated'} to ${version}`]
    : ['off', `uses ${version}`]
}

const ofPlace = ({ owner }: Slot, { work, presence }: ClusterView): Said => {
  if (owner?.claim.phase !== 'held' || presence.get(owner.host) !== 'here') return undefined
  const host = hostName(work, owner.host)
  // One that is ready at once has run there all along, as through a cut; its reason is of long ago.
  return [
    'busy',
    owner.claim.copy?.isReady ? `is kept on ${host}` : `goes to ${host}: ${owner.claim.why}`,
    owner.host,
  ]
}

const ofReplica = ({ owner, stuck }: Slot, { work, presence }: ClusterView): Said => {
  const copy = presence.get(owner?.host ?? '') === 'here' ? owner?.claim.copy : undefined
  if (!owner || !copy) return stuck === undefined ? undefined : ['down', `runs nowhere: ${stuck}`]
  const { state, health, last_reason = '' } = copy.status
  const on = `on ${hostName(work, owner.host)}`
  if (state === 'done') return ['off', `has finished ${on}`]
  if (state === 'stopped') return ['warn', `was stopped or restarted by hand ${on}`]
  if (state === 'backoff' || state === 'failed') return ['down', `failed ${on}: ${last_reason}`]
  if (health?.status === 'unhealthy') return ['down', `is unhealthy ${on}`]
  // One that fails again and again is ready for a moment in between.
  return copy.isReady && !copy.trouble ? ['ok', `is ready ${on}`] : undefined
}

/** What is worth remembering about hosts, services and replicas whenever it changes. */
export const observeCluster = (view: ClusterView): Observations => {
  const { work } = view
  const all = new Map<string, Observation | undefined>()
  const about =
    (name: string, ...ids: string[]) =>
    (topic: string, said: Said) =>
      all.set(
        `${ids[0]} ${topic}`,
        said && { level: said[0], text: `${name} ${said[1]}`, about: ids, gist: said[2] },
      )

  for (const [id, { name }] of work.hosts) about(name, `host/${id}`)('state', ofHost(id, view))
  const slots = groupByService(view.slots)
  for (const [name, service] of work.services) {
    const { replicas, placement } = service.spec
    const say = about(name, `service/${name}`)
    say('version', ofVersion(service))
    if (!placement.is_global)
      say('count', ['off', `is set to ${replicas} ${replicas === 1 ? 'replica' : 'replicas'}`])
    for (const slot of slots.get(name) ?? []) {
      const { key, number, only, owner } = slot
      const ids = [`replica/${key}${only ? `/${only}` : ''}`, `service/${name}`]
      const say = about(`${name}.${number}`, ...ids, ...(owner ? [`host/${owner.host}`] : []))
      say('place', ofPlace(slot, view))
      say('state', ofReplica(slot, view))
    }
  }
  return all
}
