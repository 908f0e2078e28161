// Finds the address of the node's host, and remembers it for when its interface is away.

import { isDeepStrictEqual } from 'node:util'
import { readPeers } from '../../cluster/partition/peers-file.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import { formatStep } from '../../lib/steps.ts'
import {
  type AddressMemory,
  formatAddressInputs,
  readAddressChoice,
  readAddressMemory,
  saveAddressMemory,
} from '../../network/advertise/host-address/address-files.ts'
import {
  chooseAddress,
  chooseBindAddress,
  findInterface,
  locateAddress,
} from '../../network/advertise/host-address/choose-address.ts'
import { describeHostNetwork } from '../../network/advertise/host-address/helper.ts'
import {
  type AdvertiseEngine,
  type ResolvedHostAddress,
  retryBriefly,
} from '../../network/advertise/make-reachable.ts'
import { NetworkError } from '../../network/errors.ts'
import type { Settings } from '../../spec/types.ts'
import { hasJoinedUnbound } from '../migrations/unbound-ports.ts'
import type { LocalEngine } from '../node/local-node.ts'

type AddressSettings = Pick<Settings, 'host' | 'serf_ip' | 'cluster_bind'>

type HostAddressOptions = {
  settings: AddressSettings
  /** Whether the cluster's ports may be bound to the address. */
  mayBind: boolean
  /** The node name. */
  name: string
  docker: LocalEngine['docker']
  helpers: AdvertiseEngine
  /** The addresses at which other hosts are or may be. */
  towards(): Promise<string[]>
  log: Logger
  signal: AbortSignal
}

/** The helper starts Node.js, on a host that may be busy, and may wait 5 s for other hosts. */
const HELPER_MS = 30_000

/** What an advertisement has in `address_inputs` if it is up to date. */
export const readAddressInputs = async (settings: AddressSettings): Promise<string | undefined> =>
  formatAddressInputs(await readAddressChoice(settings.serf_ip), settings.cluster_bind)

/** `configured` is SERF_IP, or the address of a `-p`. Rejects if the host cannot be probed. */
export const resolveHostAddress = async (
  options: HostAddressOptions,
  configured: string | undefined,
): Promise<ResolvedHostAddress> => {
  const { settings, helpers, signal } = options
  const choice = await readAddressChoice(settings.serf_ip)
  const address_inputs = formatAddressInputs(choice, settings.cluster_bind)
  const inputs = address_inputs === undefined ? {} : { address_inputs }
  if (configured !== undefined && !options.mayBind) return { serf_ip: configured, ...inputs }

  const memory = (await readAddressMemory()) ?? (await createMemory(options))
  const { bindsByDefault, last } = memory
  const preferred = choice ?? (last?.isDefaultRoute ? undefined : last)
  const peers = (await readPeers())
    .filter(({ addr }) => addr !== preferred?.address)
    .map(({ addr, port }) => joinHostPort(addr, port))
  const fallback = preferred && { address: preferred.local ?? preferred.address, peers }
  const request = { towards: await options.towards(), fallback }
  const helper = { ...helpers, labels: helpers.labels.hostAddress, timeoutMs: HELPER_MS, signal }
  const host = await retryBriefly(() => describeHostNetwork(helper, request), signal)
  const found =
    configured === undefined
      ? chooseAddress(host, { preferred, isAwaited: choice !== undefined || peers.length > 0 })
      : locateAddress(host, configured, last)
  if (!found) throw new NetworkError('host-address', NO_ROUTE, { retryable: true })

  const { address, local = address, isAway } = found
  const network = choice ? undefined : findInterface(host, address)?.network
  const isDefaultRoute = address === host.defaultAddress
  const next = { bindsByDefault, ...(network && { last: { address, network, isDefaultRoute } }) }
  if (!isAway && !isDeepStrictEqual(next, memory)) await remember(next, options)
  const bind_ip = chooseBindAddress(found, settings.cluster_bind, bindsByDefault)
  return {
    serf_ip: address,
    ...(bind_ip && { bind_ip }),
    ...inputs,
    ...(isAway && { away: describeAway(local, options) }),
  }
}

const NO_ROUTE = 'determine the address of the host: it has no default route; set SERF_IP'

const describeAway = (address: string, { settings, name }: HostAddressOptions): string => {
  // The other hosts cannot reach this one meanwhile, so the command is for this machine.
  const step = settings.host
    ? { text: 'run here', command: `serfnode host address ${name} ADDRESS`, is_local: true }
    : { text: 'set SERF_IP' }
  return `no interface of this host has ${address}, so the node waits for it; if it will not come back, ${formatStep(step)}`
}

const createMemory = async (options: HostAddressOptions): Promise<AddressMemory> => {
  const { settings, docker } = options
  if (!settings.host) return { bindsByDefault: false }
  const [engine, isUpgraded] = await Promise.all([docker.info(), hasJoinedUnbound(docker)])
  // These publish ports on another machine or namespace than the one whose addresses a helper sees.
  const isIndirect = /name=rootless|Docker Desktop/.test(
    [engine.OperatingSystem, engine.SecurityOptions].join(),
  )
  const memory = { bindsByDefault: !isIndirect && !isUpgraded }
  // At once, because the node may learn of other hosts before it has found its address.
  await remember(memory, options)
  return memory
}

const remember = (memory: AddressMemory, { log }: HostAddressOptions): Promise<void> =>
  saveAddressMemory(memory).catch((error: unknown) =>
    log.warn({ error: describeError(error) }, 'could not save the address of the host'),
  )
