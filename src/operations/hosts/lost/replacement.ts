// The new machine of `host rm --replace`.

import { createHostClient, type HostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { type SshLoginOptions, withSshEngine } from '../../../connect/engine/ssh-engine.ts'
import { requireHostNode } from '../../../connect/nodes/find-host.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import type { HostView } from '../../../views/placement-view.ts'
import { labelHost } from '../../clusters/name-cluster.ts'
import type { StreamingContext } from '../../context.ts'
import { findProblem, readJoinedCluster } from '../../deploy/machines/check-machines.ts'
import { findTakenName } from '../../deploy/machines/judge-machines.ts'
import type { MachineFacts } from '../../deploy/machines/machine-facts.ts'
import { withMachine } from '../../deploy/machines/with-machines.ts'
import { addHost } from '../../deploy/over-ssh.ts'
import { listCurrentVolumes } from '../../volumes/current-volumes.ts'
import { isGlobalService, serviceOf } from '../bound-to-host.ts'
import { identifyHost } from '../identify-host.ts'
import type { RemovalPlan } from './check-removal.ts'
import { inheritedLabels } from './plan-removal.ts'

export type Replacement = { login: SshLoginOptions; installsDocker: boolean }

const START_TIMEOUT_MS = 60_000

/** Throws if the machine cannot take the host's place, and changes nothing. Resolves to its name in the plan. */
export const checkReplacement = async (
  local: HostClient,
  plan: RemovalPlan,
  { login, installsDocker }: Replacement,
  context: StreamingContext,
): Promise<string> => {
  const { ids: clusterIds, liveNames } = await readJoinedCluster(local)
  return withMachine(login, context, async (machine) => {
    const { facts, docker } = machine
    const problem =
      (await findProblem(machine, { installsDocker, clusterIds }, context.signal)) ??
      findTakenName(facts, liveNames)
    if (problem) throw problem
    assertDockerState(facts, installsDocker, commandPrefix(context))
    if (facts.docker === 'missing') return `${facts.at} gets Docker, and`
    const member = await checkEngine({ docker, at: facts.at }, plan, context)
    return member ? `${member.name}, which is a host already,` : facts.at
  })
}

/** An engine that cannot be asked may be that of the lost host, with all its data. */
export const assertDockerState = (
  { at, docker }: Pick<MachineFacts, 'at' | 'docker'>,
  installsDocker: boolean,
  serfnode: string,
): void => {
  if (docker === 'usable' || (docker === 'missing' && installsDocker)) return
  if (docker === 'missing') {
    throw new CommandError('failed', `Docker is missing on ${at}`, {
      hint: "to set it up from the distribution's packages, repeat this command with --docker",
    })
  }
  throw new CommandError('failed', `${at} has Docker, but this user cannot see what data it has`, {
    hint: `add the machine first, and then repeat this command: ${serfnode} host add ${at} --docker`,
  })
}

/** Resolves to the host that the engine is, as after a killed command. Throws if it has the lost host's disk. */
export const checkEngine = async (
  { docker, at }: { docker: Docker; at: string },
  { placement, lost }: Pick<RemovalPlan, 'placement' | 'lost'>,
  context: StreamingContext,
): Promise<HostView | undefined> => {
  const id = await identifyHost(docker, context.signal)
  const member = placement.hosts.find((host) => host.id === id && id !== lost.id)
  const present = (await docker.listVolumes()).map(({ Name }) => Name)
  const kept = listCurrentVolumes(placement).find(
    (volume) =>
      volume.host === lost.id &&
      present.includes(volume.name) &&
      !(member && isGlobalService(placement, serviceOf(volume))),
  )
  if (id !== lost.id && !kept) return member
  const finding = kept
    ? `has the volume ${shortVolumeName(kept.name)} of ${lost.name}`
    : `is ${lost.name}`
  const serfnode = commandPrefix(context)
  throw new CommandError('conflict', `${at} still ${finding}, so it is no new machine`, {
    hint: member
      ? `that data may be newer than any copy, so save it first; then remove the host without --replace: ${serfnode} host rm ${lost.name}`
      : `to bring it back with its data: ${serfnode} host add ${at}\nthen see what is left to do: ${serfnode} ps`,
  })
}

/** May be repeated. */
export const addReplacement = async (
  local: HostClient,
  lost: HostView,
  { login, installsDocker }: Replacement,
  context: StreamingContext,
): Promise<void> => {
  await addHost(login, { installsDocker, timeout: START_TIMEOUT_MS, reportsRisks: false }, context)
  const labels = inheritedLabels(lost)
  if (Object.keys(labels).length === 0) return
  const { self } = await withSshEngine(login, context, async ({ docker }) =>
    createHostClient(docker, (await requireHostNode(docker, login.ip)).Id, context.signal).hosts(),
  )
  await labelHost(local, self, labels)
}
