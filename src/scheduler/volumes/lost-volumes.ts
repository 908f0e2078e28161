// Keeps a replica from starting while a volume that it has used is gone, and says what to do.

import { parseReplicaId, toReplicaKey } from '../../lib/replica-key.ts'
import type { Advice, NextStep } from '../../lib/steps.ts'
import { shellQuote } from '../../lib/strings.ts'
import type { ServiceAssignment } from '../../runtime/replicas/assignments.ts'
import { replicaVolumes } from '../../spec/service/members.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { findMainService } from '../custody/data-unit.ts'
import { findHolder } from '../custody/handovers.ts'
import { findSubstituteHost, isOrphaned } from '../custody/orphaned-volumes.ts'
import { listCompleteCopies } from '../custody/stored-copies.ts'
import { toHostRemovalStep, toPromoteStep, toUpStep } from '../custody/volume-steps.ts'
import { isDown, type LivenessMap } from '../liveness.ts'
import type { Slot } from '../slots.ts'
import { type ClusterState, hostName, type VolumeRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { canRefill } from './member-volumes.ts'

/** As the engine abbreviates ids. */
const SHORT_NAME_LENGTH = 12

/** A restored volume may still be filling, so it counts as lost until the next `up`. */
export const isLost = ({ state }: Pick<VolumeRecord, 'state'>): boolean =>
  state === 'lost' || state === 'restored'

/** The records, of all hosts, of the volumes that a replica mounts in this version. */
export const findVolumes = (
  { volumes }: ClusterState,
  replicaKey: string,
  spec: ServiceSpec,
): VolumeRecord[] =>
  spec.placement.has_data
    ? [...volumes.values()].filter(({ name, service, anonymous }) =>
        anonymous
          ? toReplicaKey(service, anonymous.number) === replicaKey
          : replicaVolumes(spec, parseReplicaId(replicaKey).number).includes(name),
      )
    : []

/** Why a replica can start on no host, if the host of one of its volumes was removed. */
export const explainOrphans = (
  state: ClusterState,
  replicaKey: string,
  spec: ServiceSpec,
): Advice | undefined => {
  const orphan = findVolumes(state, replicaKey, spec).find((volume) => isOrphaned(state, volume))
  return orphan && describeLoss(orphan, state)
}

/** Why a replica cannot start on the host that it has or is about to get, if it lacks a volume. */
export const explainLostVolumes = (
  { key, service, owner, target, run, blocked }: Slot,
  state: ClusterState,
  liveness: LivenessMap,
): Advice | undefined => {
  const volumes = findVolumes(state, key, service.spec)
  const hostId = owner?.host ?? target?.host ?? run?.host
  const lost = volumes.filter((volume) => volume.host === hostId && isLost(volume))
  if (lost.length > 0) return describeLosses(lost, state)
  const orphans = explainOrphans(state, key, service.spec)
  if (orphans) return orphans
  if (!blocked) return undefined
  const stranded = volumes.find(({ host }) => hasRejoined(host, state, liveness))
  if (!stranded) return explainDeparture(volumes, state, liveness)
  const removal = 'restore it there if it is gone, or accept an empty one, and then run'
  return {
    text: `${describeVolume(stranded)} was on ${hostName(state, stranded.host)}, which has joined again as a new host`,
    steps: listChoices(stranded, state, toHostRemovalStep(removal, stranded.host)),
  }
}

const explainDeparture = (
  volumes: readonly VolumeRecord[],
  state: ClusterState,
  liveness: LivenessMap,
): Advice | undefined => {
  const volume = volumes.find(
    ({ name, host }) => liveness.get(host) === 'left' && (findHolder(state, name) ?? host) === host,
  )
  if (!volume || listCompleteCopies(state, volume.name).length === 0) return undefined
  const host = hostName(state, volume.host)
  const removal = `add ${host} again, or give the volume up, beginning with`
  return {
    text: `${describeVolume(volume)} is on ${host}, which has left`,
    steps: listChoices(volume, state, toHostRemovalStep(removal, host)),
  }
}

/** A step that several of the volumes share is given once. */
const describeLosses = (volumes: readonly VolumeRecord[], state: ClusterState): Advice => {
  const losses = volumes.map((volume) => describeLoss(volume, state))
  const steps = losses.flatMap(({ steps = [] }) => steps)
  return {
    text: losses.map(({ text }) => text).join('; '),
    steps: [...new Map(steps.map((step) => [step.command, step])).values()],
  }
}

export const describeLoss = (volume: VolumeRecord, state: ClusterState): Advice => {
  const subject = describeVolume(volume)
  const host = hostName(state, volume.host)
  const name = shellQuote(shortName(volume))
  if (volume.isRewound)
    return {
      text: `${subject} on ${host} may be older than its standby copy, as after restoring a snapshot of ${host}`,
      steps: listChoices(volume, state, {
        text: 'keep it as it is',
        command: `serfnode volume accept ${name}`,
        warning: 'goes without what only the copy has',
      }),
    }
  if (volume.state === 'restored')
    return {
      text: `${subject} was gone from ${host} and is back`,
      steps: [toUpStep('when its data is complete, run')],
    }
  const other = findSubstituteHost(state, volume)
  if (canRefill(state, volume.name) && state.hosts.has(volume.host))
    return {
      text: `${subject} is gone from ${host}`,
      steps: [
        {
          text: 'to let its member fill again from the others',
          command: `serfnode volume forget ${name}`,
        },
      ],
    }
  const forgetting = {
    text: `or accept ${other ? `the one on ${hostName(state, other)}` : 'an empty one'}`,
    command: `serfnode volume forget ${name}`,
    warning: `loses the data of ${name}`,
  }
  if (state.hosts.has(volume.host))
    return {
      text: `${subject} is gone from ${host}`,
      steps: [...listChoices(volume, state, toUpStep('restore it there and run')), forgetting],
    }
  const text = `import a backup, ${forgetting.text}`
  return {
    text: `${subject} was on a removed host`,
    steps: listChoices(volume, state, { ...forgetting, text }),
  }
}

/** The promotion of a copy, if there is one, and then the other way out. */
const listChoices = (
  { name, service }: VolumeRecord,
  state: ClusterState,
  other: NextStep,
): NextStep[] => {
  const [copy] = listCompleteCopies(state, name)
  if (!copy) return [other]
  const text = `use its copy on ${hostName(state, copy.to)}`
  return [
    toPromoteStep(text, findMainService(state, copy.services) ?? service),
    { ...other, text: `or ${other.text}` },
  ]
}

const shortName = ({ name, anonymous }: VolumeRecord): string =>
  anonymous ? name.slice(0, SHORT_NAME_LENGTH) : name

const describeVolume = (volume: VolumeRecord): string =>
  `volume ${shortName(volume)}${volume.anonymous ? ` at ${volume.anonymous.target}` : ''}`

/** The host is down, and one of its name is up. */
const hasRejoined = (hostId: string, { hosts }: ClusterState, liveness: LivenessMap): boolean =>
  isDown(liveness.get(hostId)) &&
  [...hosts].some(([id, { name }]) => name === hosts.get(hostId)?.name && liveness.get(id) === 'up')

/** Holds back the replicas that lack a volume, and tells the reconciler which must not be new. */
export const withRequiredVolumes = (
  assignment: ServiceAssignment,
  serviceKey: string,
  { self, state }: ClusterView,
): ServiceAssignment => {
  const waitingFor = { ...assignment.waitingFor }
  const volumes: Record<number, VolumeRecord[]> = {}
  // An anonymous volume that came while its service was not deployed has no marker to be found by.
  const isInstalled = ({ name, anonymous }: VolumeRecord): boolean =>
    anonymous !== undefined && findHolder(state, name) === self
  for (const number of assignment.numbers) {
    // A former host may still have a claim.
    if (explainOrphans(state, toReplicaKey(serviceKey, number), assignment.spec))
      waitingFor[number] = ['its data']
    const required = findVolumes(state, toReplicaKey(serviceKey, number), assignment.spec).filter(
      (volume) => volume.host === self && (volume.state !== 'unused' || isInstalled(volume)),
    )
    if (required.length > 0) volumes[number] = required
    if (required.some(isLost)) waitingFor[number] = required.filter(isLost).map(describeVolume)
  }
  return {
    ...assignment,
    ...(Object.keys(waitingFor).length > 0 && { waitingFor }),
    ...(Object.keys(volumes).length > 0 && { volumes }),
  }
}
