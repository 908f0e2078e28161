// `serfnode host address HOST ADDRESS`. A wrong address would also cut off the command that corrects
// it, so the other hosts try it first.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { describeUnreachable, isHostReachable } from '../../../connect/engine/host-engines.ts'
import { requireHostNode } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { isAddress, isPrivateIpv4 } from '../../../lib/ip.ts'
import { isLoopback } from '../../../lib/net.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { describeHostNetwork } from '../../../network/advertise/host-address/helper.ts'
import type { OperationContext } from '../../context.ts'
import { GOSSIP_PORT } from '../../run-node/gossip-port.ts'
import { awaitAddress, findSerfIp, saveAddressChoice } from './apply-address.ts'
import { type AddressCandidate, toCandidate, toChoice, toTrialChoice } from './candidates.ts'
import {
  type AddressedHost,
  engineOf,
  listAddressedHosts,
  readListeners,
} from './host-addresses.ts'
import { floatingAddressError } from './refusals.ts'
import {
  openHostMachine,
  type TrialMachine,
  type TrialScope,
  toTrialMachine,
  tryCandidate,
} from './trial.ts'

export const AUTOMATIC = 'auto'

type AddressTrial = {
  client: HostClient
  scope: TrialScope
  /** That of the host whose address is tried. */
  machine: TrialMachine
  others: readonly AddressedHost[]
}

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
  context: OperationContext,
): Promise<string> => {
  const { err, signal } = context
  const hosts = await listAddressedHosts(client)
  const host = findNamedHost(hosts, name)
  assertReachable(host, wanted)
  const shared = await client.get('/v1/settings')
  // The floating address would pass for 1:1 NAT, for as long as this host holds it.
  if (wanted === shared.settings['floating_address']) throw floatingAddressError(wanted)
  const others = hosts.filter((other) => other !== host && isHostReachable(other))
  const docker = engineOf(client, host)
  const node = await requireHostNode(docker, host.name)
  const scope = { subject: host.id, signal }
  const machine = toTrialMachine(host.name, docker, node.Image, scope)
  const progress = createProgress(err)
  try {
    progress.update(`looking at the interfaces of ${host.name}`)
    const towards = others.flatMap(({ gossip }) => gossip?.addr ?? [])
    const network = await describeHostNetwork(machine, { towards })
    const address = wanted === AUTOMATIC ? (findSerfIp(node) ?? network.routed ?? '') : wanted
    assertUnused(address, host, hosts)
    const candidate = toCandidate(network, address)
    const own = network.interfaces.map((each) => `${each.address} (${each.name})`).join(', ')
    if (!candidate) throw new CommandError('failed', printable(`${name} has only ${own || 'IPv6'}`))
    const { addresses, fixed } = await readListeners(docker, node.Id, host)
    assertNotFixed(address, host, fixed)

    progress.update(`trying ${address} from the other hosts`)
    const port = (addresses.length > 0 && host.gossip?.port) || GOSSIP_PORT
    const trial = { client, scope, machine, others }
    const objection = force ? undefined : await findObjection({ ...candidate, port }, trial)
    if (objection !== undefined) {
      throw new CommandError('failed', printable(`${objection}, so ${name} keeps its address`), {
        hint: printable(`its interfaces have ${own}; to take ${address} all the same, add --force`),
      })
    }

    progress.update(`waiting until ${host.name} is at ${address}`)
    const automatic = findSerfIp(node) ? undefined : toTrialChoice(network, candidate)
    await saveAddressChoice(docker, node, wanted === AUTOMATIC ? automatic : toChoice(candidate))
    const expected = { id: host.id, address, others: others.map(({ id }) => id) }
    if (!(await awaitAddress(client, expected))) throw notSeenError(host, address)
    progress.done()
    const wasPrivate = addresses.length > 0 && addresses.every(isPrivateIpv4)
    if (wasPrivate && !isPrivateIpv4(address)) warn(err, describeExposed(host))
    for (const other of hosts.filter((each) => !isHostReachable(each) && !each.left))
      warn(err, describeAbsent(other, commandPrefix(context)))
    return address
  } finally {
    progress.done()
  }
}

/** Resolves to undefined if each of the other hosts has connected to the candidate. */
const findObjection = async (
  candidate: AddressCandidate & { port: number },
  { client, scope, machine, others }: AddressTrial,
): Promise<string | undefined> => {
  const { address, local, port } = candidate
  if (others.length === 0) return local === address ? undefined : `no other host can try ${address}`
  const dialers = await Promise.all(others.map((other) => openHostMachine(client, other, scope)))
  const { failed, untried } = await tryCandidate(machine, candidate, dialers)
  if (failed.length > 0) return `${failed.join(', ')} cannot connect to ${address}:${port}`
  return untried.length > 0 ? `${untried.join(', ')} could not try ${address}` : undefined
}

const describeExposed = ({ name }: AddressedHost): string =>
  `the cluster's ports of ${name} are now open at a public address; limit them to your hosts in the provider's firewall`

const describeAbsent = (host: AddressedHost, serfnode: string): string =>
  `${host.name} ${describeUnreachable(host)}, so it has not tried this; if its own address changes too, connect it again with: ${serfnode} host add ITS_ADDRESS`

const assertReachable = (host: AddressedHost, address: string): void => {
  if (isHostReachable(host)) return
  const { name } = host
  throw new CommandError('failed', printable(`${name} ${describeUnreachable(host)}`), {
    hint: printable(
      `ask its own engine: serfnode -H ssh://USER@HOST host address ${name} ${address}`,
    ),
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

/** `fixed`: the addresses at which the node's own container publishes gossip. */
export const assertNotFixed = (
  address: string,
  { name }: AddressedHost,
  fixed: readonly string[],
): void => {
  if (fixed.length === 0 || fixed.includes('all') || fixed.includes(address)) return
  const message = printable(`the node of ${name} was started with -p at ${fixed.join(', ')}`)
  throw new CommandError('conflict', message, {
    hint: 'start it again with the same volume, and without -p for the ports of the cluster',
  })
}

const notSeenError = ({ name, gossip }: AddressedHost, address: string): CommandError =>
  new CommandError(
    'failed',
    printable(`${name} has saved ${address}, but the hosts do not all see each other`),
    {
      hint: [
        { text: 'see why with', command: 'serfnode doctor' },
        {
          text: `to go back, run on ${name}`,
          command: `serfnode host address ${name} ${gossip?.addr ?? AUTOMATIC}`,
          is_local: true,
        },
      ],
    },
  )
