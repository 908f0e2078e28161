// `serfnode host address HOST ADDRESS`. A wrong address would also cut off the command that corrects
// it, so the other hosts try it first.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { describeUnreachable, isHostReachable } from '../../../connect/engine/host-engines.ts'
import { requireHostNode } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { isAddress } from '../../../lib/ip.ts'
import { isLoopback } from '../../../lib/net.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { describeHostNetwork } from '../../../network/advertise/host-address/helper.ts'
import { ADDRESS_CAPABILITY } from '../../../spec/service/capabilities.ts'
import type { OperationContext } from '../../context.ts'
import { GOSSIP_PORT } from '../../run-node/gossip-port.ts'
import { describeUpdates, hasCapability } from '../check-capabilities.ts'
import { awaitAddress, findSerfIp, saveAddressChoice } from './apply-address.ts'
import { toCandidate, toChoice, toTrialChoice } from './candidates.ts'
import {
  type AddressedHost,
  engineOf,
  listAddressedHosts,
  readListeners,
} from './host-addresses.ts'
import { openHostMachine, toTrialMachine, tryCandidate } from './trial.ts'

export const AUTOMATIC = 'auto'

/** Throws CommandError `usage`. */
export const assertHostAddress = (text: string): void => {
  if (text === AUTOMATIC || (isAddress(text, 4) && !isLoopback(text) && !/^0\./.test(text))) return
  const expected = `expected an IPv4 address that other hosts can reach, or ${AUTOMATIC}`
  throw new CommandError('usage', printable(`${text}: ${expected}`))
}

/** By its name, its id or the name of its node. A live host goes before a former one. */
export const findNamedHost = (hosts: readonly AddressedHost[], name: string): AddressedHost => {
  const named = hosts.filter((host) =>
    [host.name, host.id, host.member.replace(/\.[^.]*$/, '')].includes(name),
  )
  const host = named.find(isHostReachable) ?? named[0]
  if (host) return host
  const names = hosts.map((each) => each.name).join(', ')
  throw new CommandError('not-found', printable(`there is no host ${name}, only ${names}`))
}

/** Resolves to the address once the cluster uses it. */
export const changeHostAddress = async (
  client: HostClient,
  { name, address: wanted, force }: { name: string; address: string; force: boolean },
  { err, signal }: OperationContext,
): Promise<string> => {
  const hosts = await listAddressedHosts(client)
  const host = findNamedHost(hosts, name)
  await assertChangeable(host, wanted, client)
  const others = hosts.filter((other) => other !== host && isHostReachable(other))
  const docker = engineOf(client, host)
  const node = await requireHostNode(docker, host.name)
  const machine = toTrialMachine(host.name, docker, node.Image, signal)
  const progress = createProgress(err)
  try {
    progress.update(printable(`looking at the interfaces of ${host.name}`))
    const towards = others.flatMap(({ gossip }) => gossip?.addr ?? [])
    const network = await describeHostNetwork(machine, { towards })
    const address = wanted === AUTOMATIC ? (findSerfIp(node) ?? network.routed ?? '') : wanted
    assertUnused(address, host, hosts)
    const candidate = toCandidate(network, address)
    const own = network.interfaces.map((each) => `${each.address} (${each.name})`).join(', ')
    if (!candidate) throw new CommandError('failed', printable(`${name} has only ${own || 'IPv6'}`))
    const { addresses, isFixed } = await readListeners(docker, node.Id, host)
    if (isFixed && !addresses.some((each) => each === 'all' || each === address))
      throw fixedPortsError(host, addresses)

    progress.update(`trying ${address} from the other hosts`)
    const port = (addresses.length > 0 && host.gossip?.port) || GOSSIP_PORT
    const dialers = others.filter((other) => hasCapability(other, ADDRESS_CAPABILITY))
    const machines = force
      ? []
      : await Promise.all(dialers.map((each) => openHostMachine(client, each)))
    const { failed = [] } =
      machines.length > 0 ? await tryCandidate(machine, { ...candidate, port }, machines) : {}
    const isUntried = dialers.length === 0 && (others.length > 0 || candidate.local !== address)
    if (failed.length > 0 || (isUntried && !force))
      throw notReachedError({ name, address, port, own }, failed)

    progress.update(printable(`waiting until ${host.name} is at ${address}`))
    const automatic = findSerfIp(node) ? undefined : toTrialChoice(network, candidate)
    await saveAddressChoice(docker, node, wanted === AUTOMATIC ? automatic : toChoice(candidate))
    const expected = { id: host.id, address, others: others.map(({ id }) => id) }
    if (!(await awaitAddress(client, expected))) throw notSeenError(host, address)
    progress.done()
    for (const other of hosts.filter((each) => !isHostReachable(each) && !each.left))
      warn(err, printable(`${other.name} ${describeUnreachable(other)}, so it has not tried this`))
    return address
  } finally {
    progress.done()
  }
}

const assertChangeable = async (host: AddressedHost, address: string, client: HostClient) => {
  const { name } = host
  if (!isHostReachable(host)) {
    throw new CommandError('failed', printable(`${name} ${describeUnreachable(host)}`), {
      hint: printable(
        `ask its own engine: serfnode -H ssh://USER@HOST host address ${name} ${address}`,
      ),
    })
  }
  if (hasCapability(host, ADDRESS_CAPABILITY)) return
  throw new CommandError('conflict', printable(`the Serfnode on ${name} is too old for this`), {
    hint: await describeUpdates([host], client),
  })
}

/** The other host would answer the trial. */
export const assertUnused = (
  address: string,
  host: AddressedHost,
  hosts: readonly AddressedHost[],
): void => {
  const owner = hosts.find(
    (other) => other !== host && isHostReachable(other) && other.gossip?.addr === address,
  )
  if (owner && host.gossip?.addr !== address)
    throw new CommandError('conflict', printable(`${address} is the address of ${owner.name}`))
}

const fixedPortsError = ({ name }: AddressedHost, addresses: readonly string[]): CommandError =>
  new CommandError(
    'conflict',
    printable(`the node of ${name} was started with -p at ${addresses.join(', ')}`),
    { hint: 'start it again with the same volume, and without -p for the ports of the cluster' },
  )

const notReachedError = (
  { name, address, port, own }: { name: string; address: string; port: number; own: string },
  failed: readonly string[],
): CommandError => {
  const reason =
    failed.length > 0
      ? `${failed.join(', ')} cannot connect to ${address}:${port}`
      : `no other host can try ${address}`
  return new CommandError('failed', printable(`${reason}, so ${name} keeps its address`), {
    hint: printable(`its interfaces have ${own}; to take ${address} all the same, add --force`),
  })
}

const notSeenError = ({ name, gossip }: AddressedHost, address: string): CommandError =>
  new CommandError(
    'failed',
    printable(`${name} has saved ${address}, but the hosts do not all see each other`),
    {
      hint: printable(
        `see why with: serfnode doctor; to go back, run on ${name}: serfnode host address ${name} ${gossip?.addr ?? AUTOMATIC}`,
      ),
    },
  )
