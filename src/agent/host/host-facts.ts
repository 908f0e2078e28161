import type { Member } from '../../cluster/catalog/member.ts'
import type { ProbeResults } from '../../cluster/rpc/prober.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ObservedContainer } from '../../runtime/observed-container.ts'
import { PORT_PUBLISHER, type ProjectPorts } from '../../runtime/replicas/published-ports.ts'
import { parseReplicaId, replicaKey } from '../../runtime/replicas/rollout.ts'
import type { LocalReplicas } from '../../scheduler/claims.ts'
import type { ObservedMember } from '../../scheduler/liveness.ts'
import type { HostFacts } from '../../scheduler/state.ts'
import type { BootRecord } from '../node/boot.ts'

/** The table that hosts share, and the tag that has a host's id. */
export const STATE_TABLE = 'work'

/** What of a host stays the same as long as its agent runs. */
export const readStaticFacts = async (docker: Docker, { id, forwarder_port }: BootRecord) => {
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

export const portFacts = (ports: ReadonlyMap<string, ProjectPorts>): HostFacts['ports'] =>
  Object.fromEntries(
    [...ports].flatMap(([project, { of, isOpen, trouble }]) =>
      isOpen || trouble ? [[project, { of, ...(trouble && { trouble }) }]] : [],
    ),
  )

export const localContainers = (all: readonly ObservedContainer[]): LocalReplicas['containers'] => {
  const found = new Map<string, { createdAt: number; isRunning: boolean }>()
  for (const { child, createdAt, status } of all) {
    const place = parseReplicaId(child)
    if (place.service === PORT_PUBLISHER || found.get(replicaKey(place))?.isRunning) continue
    found.set(replicaKey(place), {
      createdAt,
      isRunning: status === 'running' || status === 'paused',
    })
  }
  return found
}

/** Serf takes long to find out that it is itself cut off; the probes know it sooner. */
export const observeMembers = (
  members: readonly Member[],
  probes: ProbeResults,
): ObservedMember[] => {
  const isCutOff = probes.isolatedSince() !== undefined
  return members.map(({ id, status, tags }) => {
    const isLost = isCutOff && status === 'alive' && probes.of(id).reach === 'unreachable'
    return { id, status: isLost ? 'failed' : status, host: tags[STATE_TABLE] }
  })
}
