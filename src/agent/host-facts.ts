import type { Member } from '../catalog/member.ts'
import type { Seen } from '../children/types.ts'
import type { Docker } from '../docker/client.ts'
import type { Probes } from '../peer/probes.ts'
import type { Local } from '../placement/own-claims.ts'
import type { SeenMember } from '../placement/presence.ts'
import type { HostFacts } from '../placement/work.ts'
import { OPENER, type OpenPorts } from '../replicas/open-ports.ts'
import { placeOf, replicaKey } from '../replicas/rollout.ts'
import type { Boot } from './boot.ts'

/** The table that hosts share, and the tag that has a host's id. */
export const WORK = 'work'

/** What of a host stays the same as long as its agent runs. */
export const fixedFacts = async (docker: Docker, { id, forwarder_port }: Boot) => {
  const [info, { Arch }] = await Promise.all([docker.info(), docker.version()])
  const labels = (info.Labels ?? []).map((one) => [
    one.split('=')[0],
    one.slice(one.indexOf('=') + 1),
  ])
  return {
    name: info.Name,
    member: id,
    arch: Arch,
    memory: info.MemTotal,
    cpus: info.NCPU,
    ...(forwarder_port !== undefined && { forwarder: forwarder_port }),
    engineLabels: Object.fromEntries(labels),
  }
}

export const portFacts = (ports: ReadonlyMap<string, OpenPorts>): HostFacts['ports'] =>
  Object.fromEntries(
    [...ports].flatMap(([project, { of, isOpen, trouble }]) =>
      isOpen || trouble ? [[project, { of, ...(trouble && { trouble }) }]] : [],
    ),
  )

export const localContainers = (all: readonly Seen[]): Local['containers'] => {
  const found = new Map<string, { createdAt: number; isRunning: boolean }>()
  for (const { child, createdAt, status } of all) {
    const place = placeOf(child)
    if (place.service === OPENER || found.get(replicaKey(place))?.isRunning) continue
    found.set(replicaKey(place), {
      createdAt,
      isRunning: status === 'running' || status === 'paused',
    })
  }
  return found
}

/** Serf takes long to find out that it is itself cut off; the probes know it sooner. */
export const seenMembers = (members: readonly Member[], probes: Probes): SeenMember[] => {
  const isCutOff = probes.lonelySince() !== undefined
  return members.map(({ id, status, tags }) => {
    const isLost = isCutOff && status === 'alive' && probes.of(id).reach === 'unreachable'
    return { id, status: isLost ? 'failed' : status, host: tags[WORK] }
  })
}
