// The node's side of `reset-connections.pl`.
import { embedScript } from '../../lib/embed-script.ts'
import { isAddress } from '../../lib/ip.ts'
import type { RouterConfig } from './router-config.ts'

const PROGRAM = ['perl', '-e', embedScript('./reset-connections.pl', import.meta.url)]

type RunInRouter = (command: readonly string[]) => Promise<string>

/** Addresses come from other hosts, so whatever is not one is left out. */
const toList = (addresses: readonly string[]): string =>
  addresses.filter((address) => isAddress(address)).join(',')

export type PeerCheck = {
  /** The addresses at which the router of another host would answer. */
  transits: readonly string[]
  /** All addresses on that host. */
  addresses: readonly string[]
  mayReset: boolean
}

export type PeerCheckResult = { isSilent: boolean; count: number }

/**
 * Pings another host's router. If it is silent, resets the connections with that host. If it answers,
 * resets the ends there that earlier calls could not reach. `count` is of either.
 */
export const checkPeer = async (run: RunInRouter, check: PeerCheck): Promise<PeerCheckResult> => {
  const lists = [check.transits, check.addresses].map(toList)
  const output = await run([...PROGRAM, 'peer', ...lists, check.mayReset ? 'reset' : 'keep'])
  const [verdict, count] = output.split(' ')
  return { isSilent: verdict === 'silent', count: Number(count) }
}

/** Resets the connections through these virtual addresses to backends that they no longer have. */
export const resetRemovedBackends = (run: RunInRouter, addresses: readonly string[]) =>
  run([...PROGRAM, 'removed', toList(addresses)])

/**
 * The addresses with `resetsRemovedBackends` that may have connections to a former backend. `previous`
 * is undefined if it is unknown what the router had.
 */
export const findAddressesToReset = (
  previous: RouterConfig | undefined,
  { virtualAddresses }: RouterConfig,
): string[] =>
  virtualAddresses.flatMap(({ address, backends, resetsRemovedBackends }) => {
    if (!resetsRemovedBackends) return []
    const before = previous?.virtualAddresses.find((other) => other.address === address)
    const keepsAll =
      before?.resetsRemovedBackends && before.backends.every((each) => backends.includes(each))
    return keepsAll ? [] : address
  })
