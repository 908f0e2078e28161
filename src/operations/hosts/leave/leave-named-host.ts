// `leave HOST`. The tunnel to a host's engine ends with its node, so this logs in to the host itself.
import { createHostClient, type HostClient } from '../../../connect/api/host-client.ts'
import { findRecordedLogin } from '../../../connect/clusters/cluster-labels.ts'
import { forgetCluster, readCluster } from '../../../connect/clusters/cluster-store.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { parseLogin } from '../../../connect/clusters/ssh-logins.ts'
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { type SshLoginOptions, withSshEngine } from '../../../connect/engine/ssh-engine.ts'
import { findHostNode, requireHostNode } from '../../../connect/nodes/find-host.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { pollUntil } from '../../../lib/time.ts'
import { findHostRemoval } from '../../../runtime/volumes/removal-marker.ts'
import { isHostReporting } from '../../../views/diagnosis/replica-diagnosis.ts'
import type { HostView } from '../../../views/placement-view.ts'
import { findHostLogins, toLoginOptions } from '../../clusters/host-logins.ts'
import { refreshCluster } from '../../clusters/remember-cluster.ts'
import type { OperationContext, StreamingContext } from '../../context.ts'
import type { Consent } from '../../streams/confirm.ts'
import { findHostView, openVolumeCluster, type VolumeCluster } from '../../volumes/host-access.ts'
import { listStoppedServices } from '../bound-to-host.ts'
import { hostPath } from '../follow-moves.ts'
import { identifyHost } from '../identify-host.ts'
import { inspectRemains } from './inspect-remains.ts'
import { type Departure, leaveCluster } from './leave-cluster.ts'
import { listNeededData } from './plan-leave.ts'

type LeavingHost = Pick<HostView, 'id' | 'name' | 'left'>

const WAIT = { timeoutMs: 60_000, intervalMs: 300 }

export const leaveNamedHost = async (
  name: string,
  consent: Consent,
  context: StreamingContext,
): Promise<Departure> => {
  let cluster: VolumeCluster
  try {
    cluster = await openVolumeCluster(context)
  } catch (error) {
    context.signal.throwIfAborted()
    return (await leaveOnlyHost(name, consent, context)) ?? Promise.reject(error)
  }
  const { local, placement } = cluster
  const host = findHostView(placement, name)
  const logins = await findHostLogins(local, context)
  const isSelf = host.id === placement.self
  const recorded = findRecordedLogin(host)
  const login =
    logins.get(host.id) ??
    (recorded && (await toLoginOptions(recorded, logins.get(placement.self)?.key)))
  const departure = isSelf
    ? await leaveEngine(local.docker, host, consent, context)
    : await leaveOverSsh(login, host, consent, context)
  if (departure.type === 'last' || departure.type === 'excluded') return departure
  const drop = (other: HostClient): Promise<Departure> =>
    dropHost(other, host.id, departure, context)
  const others = placement.hosts.filter((each) => each !== host && isHostReachable(each))
  const [otherLogin] = others.flatMap(({ id }) => logins.get(id) ?? [])
  try {
    if (!isSelf) return await drop(local)
    if (!otherLogin) return departure
    return await withSshEngine(otherLogin, context, async ({ docker }) =>
      drop(
        createHostClient(docker, (await requireHostNode(docker, otherLogin.ip)).Id, context.signal),
      ),
    )
  } catch (error) {
    context.signal.throwIfAborted()
    warn(context.err, `${host.name} is still listed: ${describeError(error)}`)
    return departure
  }
}

/** No node answers for a remembered cluster whose only one is stopped, or was removed by a killed command. */
const leaveOnlyHost = async (
  name: string,
  consent: Consent,
  context: StreamingContext,
): Promise<Departure | undefined> => {
  const { engine, env } = context
  const cluster = engine.cluster && (await readCluster(engine.cluster.name, env))
  const [host, other] = cluster?.hosts ?? []
  const address = parseLogin(host?.login)
  if (!cluster || !host || !address || other || host.name !== name) return undefined
  const departure = await leaveOverSsh(
    await toLoginOptions(address, host.key),
    host,
    consent,
    context,
  )
  if (departure.type !== 'without-node') return departure
  await forgetCluster(cluster.name, env)
  return { ...departure, forgotten: cluster.name }
}

const leaveOverSsh = async (
  login: SshLoginOptions | undefined,
  host: LeavingHost,
  consent: Consent,
  context: StreamingContext,
): Promise<Departure> => {
  const hint = [
    `name its address yourself: serfnode -H ssh://USER@ADDRESS leave`,
    `if the machine is gone for good: ${commandPrefix(context)} host rm ${host.name}`,
  ].join('\n')
  if (!login) throw new CommandError('failed', `no ssh login is known for ${host.name}`, { hint })
  let isOpen = false
  return withSshEngine(login, context, async ({ docker }) => {
    isOpen = true
    if (await isEngineOf(docker, host, context.signal))
      return leaveEngine(docker, host, consent, context)
    throw new CommandError(
      'conflict',
      `the machine at ${login.ip} is not ${host.name}, so nothing was changed`,
      { hint },
    )
  }).catch((cause: unknown) => {
    if (isOpen || context.signal.aborted) throw cause
    throw new CommandError('failed', `log in to ${host.name}`, { cause, hint })
  })
}

/** A killed command may have removed all that tells the id. */
export const isEngineOf = async (
  docker: Docker,
  host: LeavingHost,
  signal: AbortSignal,
): Promise<boolean> => {
  const id = await identifyHost(docker, signal)
  if (id !== undefined) return id === host.id
  if (await findHostNode(docker)) return false
  return host.left === true || findHostRemoval(await docker.listVolumes()) !== undefined
}

const leaveEngine = async (
  docker: Docker,
  { name, left }: LeavingHost,
  consent: Consent,
  context: StreamingContext,
): Promise<Departure> => {
  if (!left && !(await findHostNode(docker)))
    await consent(
      `${name} has no node, so its services will stop without a handover; volumes and data folders stay`,
    )
  const departure = await leaveCluster(docker, { consent, isNamed: true }, context)
  return {
    name,
    ...(departure ?? { type: 'without-node', kept: await inspectRemains(docker, {}, context) }),
  }
}

/** Has `other` remove a host that has left, unless a service could then start empty, or although it was stopped. */
export const dropHost = async (
  other: HostClient,
  hostId: string,
  departure: Departure,
  context: OperationContext,
): Promise<Departure> => {
  const readOnceAbsent = async () => {
    const view = await other.hosts()
    return !view.hosts.some((host) => host.id === hostId && isHostReporting(host)) && view
  }
  const placement = await pollUntil(readOnceAbsent, { ...WAIT, signal: context.signal })
  if (!placement)
    throw new CommandError('failed', 'the other hosts have not noticed that it has left')
  const recorded = listNeededData({ placement, services: await other.services() }, hostId)
  // The cluster has no record of the folders of a project that is down.
  const folders = departure.kept.flatMap(({ type, name }) => (type === 'folder' ? name : []))
  const needed = recorded.length > 0 ? recorded : folders
  const stopped = listStoppedServices(placement, hostId)
  const isFree = needed.length + stopped.length === 0
  if (isFree) await other.post(hostPath(hostId), { forget: true })
  await refreshCluster(other, [], context)
  return isFree ? { ...departure, type: 'dropped' } : { ...departure, needed, stopped }
}
