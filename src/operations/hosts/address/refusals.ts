// Why `host add` does not take a machine. Each says what was tried.

import { CommandError } from '../../../lib/command-error.ts'
import type { AddressCandidate } from './candidates.ts'

const VPN_HINT =
  'connect the machines by a VPN, and add it by its address there: docs/operate/vpn.md'

const firewallHint = (port: number): string =>
  `let TCP port ${port} and the cluster's other ports pass the provider's firewall and the chain DOCKER-USER: docs/operate/servers.md`

export const noIpv4Error = (machine: string): CommandError =>
  new CommandError(
    'failed',
    `${machine} has no IPv4 address, and IPv6-only hosts are not supported`,
    {
      hint: VPN_HINT,
    },
  )

/** `machine` accepted no connection from `from` at any of these addresses. */
export const unreachableError = (
  { machine, from }: { machine: string; from: string },
  tried: readonly AddressCandidate[],
  port: number,
): CommandError => {
  const addresses = tried.map(({ address }) => address).join(' or ')
  const message = `${from} cannot connect to ${machine} at ${addresses}, TCP port ${port}`
  const translated = tried.find(({ address, local }) => address !== local)
  if (!translated) {
    const hint = `${firewallHint(port)}\nif they share no network, ${VPN_HINT}`
    return new CommandError('failed', message, { hint })
  }
  const { address } = translated
  return new CommandError('failed', `${message}; ${machine} is behind NAT`, {
    hint: `if it has ${address} to itself (1:1 NAT), ${firewallHint(port)}\nmasquerading NAT, as behind a home router, is not supported: ${VPN_HINT}`,
  })
}

export const membersUnreachableError = (
  machine: string,
  targets: readonly string[],
  port: number,
): CommandError =>
  new CommandError('failed', `${machine} cannot connect to any host: ${targets.join(', ')}`, {
    hint: `${firewallHint(port)}\nif it has no route to these addresses, give the hosts others (host address), or ${VPN_HINT}`,
  })

export const floatingAddressError = (address: string): CommandError =>
  new CommandError('conflict', `${address} is the floating address, which moves between hosts`, {
    hint: 'use an address that only this machine has',
  })
