// Finds addresses at which a new host and the cluster reach each other, by trying them.

import type { HostClient } from '../../connect/api/host-client.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { CommandError } from '../../lib/command-error.ts'
import { joinHostPort } from '../../lib/net.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import {
  ADDRESS_CHOICE_FILE,
  type AddressChoice,
  formatAddressChoice,
  isUserChoice,
} from '../../network/advertise/host-address/address-files.ts'
import { describeHostNetwork, dialFromHost } from '../../network/advertise/host-address/helper.ts'
import type { HostNetwork } from '../../network/advertise/host-address/host-network.ts'
import { HOST_NODE } from '../../runtime/labels.ts'
import { SERFNODE_IMAGE } from '../base-image/base-image.ts'
import type { OperationContext } from '../context.ts'
import { awaitAddress, findSerfIp, saveAddressChoice } from '../hosts/address/apply-address.ts'
import {
  type AddressCandidate,
  listFirstHostCandidates,
  listNewHostCandidates,
  type NewHostFacts,
  toChoice,
  toTrialChoice,
} from '../hosts/address/candidates.ts'
import {
  type AddressedHost,
  listAddressedHosts,
  readListeners,
} from '../hosts/address/host-addresses.ts'
import {
  membersUnreachableError,
  noIpv4Error,
  unreachableError,
} from '../hosts/address/refusals.ts'
import {
  assertHasIpv4,
  openHostMachine,
  type TrialMachine,
  toTrialMachine,
  tryCandidate,
} from '../hosts/address/trial.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { withNodeLock } from '../replace-node/node-lock.ts'
import { findUsedHostPorts, firstFreePort, GOSSIP_PORT } from '../run-node/gossip-port.ts'
import { requestToken } from './cluster-token.ts'
import type { LoginFacts } from './login-facts.ts'

type Trial = {
  client: HostClient
  /** What messages call the host of `client`. */
  clientName: string
  /** The other machines that are being added. */
  companions: NewHostFacts['companions']
  target: { docker: Docker; host: SshHost }
  login: LoginFacts
  progress: Progress
  err: OperationContext['err']
  /** How printed advice begins. */
  prefix: string
}

/**
 * Resolves to the choice for the new host's node, if it needs one. The only host of a cluster gets
 * an address too. Throws CommandError before that if the machines do not reach each other.
 * Commands take turns, because each may listen at this host's port and restart its agent.
 */
export const chooseAddresses = (trial: Trial): Promise<AddressChoice | undefined> => {
  const { client, progress } = trial
  const session = { docker: client.docker, signal: client.signal, progress }
  return withNodeLock({ name: HOST_NODE, image: SERFNODE_IMAGE }, session, () =>
    tryAddresses(trial),
  )
}

const tryAddresses = async (trial: Trial): Promise<AddressChoice | undefined> => {
  const { client, target, login, progress } = trial
  const scope = { subject: target.host.at, signal: client.signal }
  const local = toTrialMachine(trial.clientName, client.docker, SERFNODE_IMAGE, scope)
  const added = toTrialMachine(target.host.at, target.docker, SERFNODE_IMAGE, scope)
  progress.update('trying at which addresses the hosts reach each other')
  const first = await findMovableHost(client)
  const hosts = first ? [] : await listLiveHosts(client)
  const members = hosts.flatMap(({ gossip }) => gossip ?? [])
  const towards = members.map(({ addr }) => addr)
  const others = hosts.filter((host) => !host.isSelf)
  const [host, own, used, dialers] = await Promise.all([
    describeHostNetwork(added, { towards }),
    first && trial.companions && describeHostNetwork(local, { towards: [] }),
    findUsedHostPorts(target.docker),
    // A host whose engine does not answer must not prevent adding its replacement.
    Promise.all(others.map((other) => openHostMachine(client, other, scope).catch(() => []))),
  ])
  const companions = own && [own.interfaces, ...(trial.companions ?? [])]
  const candidates = listNewHostCandidates({ host, ...login, members: towards, companions })
  const port = firstFreePort(used)
  const chosen = await findReachable(added, [local, ...dialers.flat()], candidates, port)
  if (first) await moveFirstHost(trial, first, { local, added }, { ...chosen, host })
  else await assertReachesMembers(added, members)
  progress.done()
  const taken = chosen.candidate.address
  const skipped = candidates[0]?.address ?? taken
  for (const name of chosen.untried) warn(trial.err, `${name} could not try ${taken}`)
  if (skipped !== taken) {
    const problem = `not every host can connect to ${skipped}, TCP port ${port}, so the new host uses ${taken}`
    warn(
      trial.err,
      `${problem}; once they can, change that with: ${trial.prefix} host address NAME ${skipped}`,
    )
  }
  return toTrialChoice(host, chosen.candidate)
}

/** This host, if its address may still change: no other node knows it, and the user has not set it. */
const findMovableHost = async (client: HostClient): Promise<AddressedHost | undefined> => {
  await awaitCluster(client)
  const [[self, ...others], { members }, node, choice] = await Promise.all([
    listAddressedHosts(client).then((hosts) => hosts.filter(({ left }) => !left)),
    client.get('/v1/members'),
    client.docker.inspectContainer(client.id),
    client.docker.readText(client.id, ADDRESS_CHOICE_FILE),
  ])
  if (!self || others.length > 0) return undefined
  const { addresses, fixed } = await readListeners(client.docker, node.Id, self)
  const hasRemoteMember = members.some(
    ({ addr, status }) => status === 'alive' && addr !== self.gossip?.addr,
  )
  const isSet = fixed.length > 0 || findSerfIp(node) !== undefined || isUserChoice(choice)
  if (isSet || (addresses.length > 0 && hasRemoteMember)) return undefined
  const { gossip: _, ...closed } = self
  return addresses.length > 0 ? self : closed
}

/** A host has its address only once it has opened its ports. */
const openPorts = async (client: HostClient): Promise<void> => {
  await requestToken(client.docker, client.id)
  await awaitCluster(client)
}

const listLiveHosts = async (client: HostClient): Promise<AddressedHost[]> => {
  await openPorts(client)
  return (await listAddressedHosts(client)).filter(isHostReachable)
}

/** The first candidate to which all `dialers` can connect. */
const findReachable = async (
  machine: TrialMachine,
  dialers: readonly [TrialMachine, ...TrialMachine[]],
  candidates: readonly AddressCandidate[],
  port: number,
): Promise<{ candidate: AddressCandidate; seenAs: string | undefined; untried: string[] }> => {
  if (candidates.length === 0) throw noIpv4Error(machine.name)
  const failures = new Set<string>()
  for (const candidate of candidates) {
    const { failed, ...result } = await tryCandidate(machine, { ...candidate, port }, dialers)
    if (failed.length === 0) return { candidate, ...result }
    for (const name of failed) failures.add(name)
    machine.signal.throwIfAborted()
  }
  await assertHasIpv4(dialers[0])
  const from = [...failures].join(' or ')
  throw unreachableError({ machine: machine.name, from: printable(from) }, candidates, port)
}

const assertReachesMembers = async (
  machine: TrialMachine,
  members: readonly { addr: string; port: number }[],
): Promise<void> => {
  const targets = members.map(({ addr, port }) => joinHostPort(addr, port))
  if ((await dialFromHost(machine, { targets })).source !== undefined) return
  throw membersUnreachableError(machine.name, targets, members[0]?.port ?? GOSSIP_PORT)
}

const moveFirstHost = async (
  { client, progress, prefix }: Trial,
  { id, gossip }: AddressedHost,
  { local, added }: Record<'local' | 'added', TrialMachine>,
  newHost: { host: HostNetwork; candidate: AddressCandidate; seenAs: string | undefined },
): Promise<void> => {
  const host = await describeHostNetwork(local, { towards: [newHost.candidate.address] })
  const candidates = listFirstHostCandidates(host, newHost.seenAs, newHost.host)
  const port = gossip?.port ?? firstFreePort(await findUsedHostPorts(client.docker))
  const { candidate } = await findReachable(local, [added], candidates, port)
  const { address } = candidate
  const choice = toTrialChoice(host, candidate)
  progress.update(`opening the ports of ${local.name} at ${address}`)
  const saved = await client.docker.readText(client.id, ADDRESS_CHOICE_FILE)
  if (address === (gossip?.addr ?? address) && (!choice || saved === formatAddressChoice(choice)))
    return openPorts(client)
  const node = await client.docker.inspectContainer(client.id)
  await saveAddressChoice(
    client.docker,
    node,
    choice ?? { ...toChoice(candidate), isByTrial: true },
  )
  if (await awaitAddress(client, { id, address, others: [] })) return
  throw new CommandError(
    'failed',
    `the node of ${local.name} has not taken the address ${address}`,
    {
      hint: `see why with: ${prefix} status`,
    },
  )
}
