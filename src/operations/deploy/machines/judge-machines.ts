// Why machines cannot become hosts of a cluster. Pure.
import { CommandError } from '../../../lib/command-error.ts'
import { isSupportedArch } from '../../base-image/base-image.ts'
import { unsupportedProcessor } from '../choose-host-image.ts'
import { findInstallObstacle } from '../install-docker.ts'
import type { MachineFacts } from './machine-facts.ts'

/** `installsDocker`: whether `--docker` was given, which also starts an engine that is stopped. */
export const findMachineProblem = (
  machine: MachineFacts,
  installsDocker: boolean,
): CommandError | undefined => {
  const { at, arch, docker, canBecomeRoot } = machine
  if (arch !== '' && !isSupportedArch(arch)) return unsupportedProcessor({ name: at, arch })
  if (docker === 'usable') return undefined
  if (docker !== 'unusable' || (installsDocker && machine.isDebian))
    return findInstallObstacle(machine)
  const start = 'start it on that machine: systemctl start docker'
  return new CommandError('failed', `${at} has Docker, but it does not answer this user`, {
    hint: canBecomeRoot ? start : `log in as root or as a user of the group docker, or ${start}`,
  })
}

/** Clones share their host name and machine id, but not their addresses. */
const isSameMachine = (a: MachineFacts, b: MachineFacts): boolean => {
  const addresses = ({ network }: MachineFacts) =>
    network.interfaces?.map(({ address }) => address).join() ?? network.loggedInAt
  return a.hostname === b.hostname && addresses(a) === addresses(b)
}

const sameNameError = ({ at, hostname }: MachineFacts, other: string): CommandError =>
  new CommandError('conflict', `${at} has the host name ${hostname}, like ${other}`, {
    hint: `commands tell hosts apart by their names; on ${at}, run as root: hostnamectl set-hostname NAME`,
  })

export const findDuplicates = (machines: readonly MachineFacts[]): CommandError[] =>
  machines.flatMap((machine, index) => {
    const earlier = machines.slice(0, index)
    const same = earlier.find((other) => isSameMachine(machine, other))
    if (same) {
      const hint = 'give each machine once'
      return new CommandError('usage', `${same.at} and ${machine.at} are one machine`, { hint })
    }
    const namesake = earlier.find(({ hostname }) => hostname === machine.hostname)
    return namesake ? sameNameError(machine, namesake.at) : []
  })

/** `liveNames` leaves out dead hosts, because a reinstalled machine often has its old name. */
export const findTakenName = (
  machine: MachineFacts,
  liveNames: readonly string[],
): CommandError | undefined =>
  !machine.node && machine.docker !== 'denied' && liveNames.includes(machine.hostname)
    ? sameNameError(machine, 'a host of the cluster')
    : undefined

/** A host that was away while the secret was replaced has only an earlier id of its cluster. */
export const isInCluster = (machine: MachineFacts, clusterIds: readonly string[]): boolean =>
  machine.clusterIds.some((id) => clusterIds.includes(id))

export const isInOtherCluster = (machine: MachineFacts, clusterIds: readonly string[]): boolean =>
  machine.clusterIds.length > 0 && !isInCluster(machine, clusterIds)

export const otherClusterError = (at: string): CommandError =>
  new CommandError('conflict', `${at} is a host of another cluster`, {
    hint: [
      `see what runs there: serfnode -H ${at} ps`,
      `to work with that cluster: serfnode context add ${at}`,
      `to take the machine out of it, which stops the services that cannot move: serfnode -H ${at} leave`,
    ].join('\n'),
  })
