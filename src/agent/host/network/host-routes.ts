// Finds the address ranges that this host already uses, so that no cluster network hides one.
// Docker reports its networks as they change. The host's routes take a helper container, so they
// are read only at the start and when a network is about to get a subnet.
import { isDeepStrictEqual } from 'node:util'
import type { Docker } from '../../../drivers/docker/client.ts'
import type { HelperContext } from '../../../drivers/docker/helpers/node-helper.ts'
import { readHostRoutes, withoutBridges } from '../../../drivers/docker/host-routes.ts'
import { wakeOnDockerEvent } from '../../../drivers/docker/wake-on-event.ts'
import { describeError } from '../../../lib/errors.ts'
import { isCidr } from '../../../lib/ip.ts'
import type { Logger } from '../../../lib/log.ts'
import { monotonicNow } from '../../../lib/time.ts'
import { LABEL } from '../../../runtime/labels.ts'
import type { HostNetworkFacts } from '../../../scheduler/addresses/records.ts'
import type { NetworkDefinition } from '../../../spec/service/networking.ts'
import { toHelperEngine } from '../../network/advertise-context.ts'
import type { BootRecord } from '../../node/boot.ts'
import type { LocalEngine } from '../../node/local-node.ts'

type HostRoutesOptions = {
  engine: LocalEngine
  boot: Pick<BootRecord, 'name' | 'cluster'>
  onChange(): void
  log: Logger
  signal: AbortSignal
}

type HostRouteFacts = Pick<HostNetworkFacts, 'routes' | 'dockerNetworks'>

/** A range that a user has chosen is far likelier to collide, and is checked against fresh routes. */
const MAX_AGE_MS = 60_000

/** Starts to read at once. The facts have no `routes` until that has ended. */
export const openHostRoutes = ({ engine, boot, onChange, log, signal }: HostRoutesOptions) => {
  const { docker } = engine
  const { node, labels } = toHelperEngine(engine, boot)
  const helper: HelperContext = { docker, node, labels: labels.hostAddress, signal }
  let facts: HostRouteFacts = {}
  let dnsOptions: readonly string[] = []
  let readAt = Number.NEGATIVE_INFINITY
  let knownSubnets: readonly string[] = []
  let queue = Promise.resolve()

  const update = (changes: HostRouteFacts): void => {
    const next = { ...facts, ...changes }
    if (isDeepStrictEqual(next, facts)) return
    facts = next
    onChange()
  }

  const readNetworks = async (): Promise<void> =>
    update({ dockerNetworks: toDockerNetworks(await docker.listNetworks()) })

  const readRoutes = async (): Promise<void> => {
    // A bridge may come or go while the helper runs, so both lists count.
    const before = await docker.listNetworks()
    const host = await readHostRoutes(helper)
    const after = await docker.listNetworks()
    readAt = monotonicNow()
    dnsOptions = host.dnsOptions
    update({
      routes: withoutBridges(host.routes, [...before, ...after]),
      dockerNetworks: toDockerNetworks(after),
    })
  }

  /** One read at a time. Without routes the host would take no addresses, so a failure gives none. */
  const enqueue = (read: () => Promise<void>): Promise<void> => {
    queue = queue.then(read).catch((error: unknown) => {
      if (signal.aborted) return
      log.warn({ error: describeError(error) }, 'could not read the routes of the host')
      update({ routes: facts.routes ?? [] })
    })
    return queue
  }

  const refresh = (maxAgeMs: number): Promise<void> =>
    enqueue(() => (monotonicNow() - readAt >= maxAgeMs ? readRoutes() : readNetworks()))

  void refresh(0)
  return {
    facts: (): HostRouteFacts => facts,
    dnsOptions: (): readonly string[] => dnsOptions,
    /** Call before these networks get their subnets. Never rejects. */
    refresh: (networks: readonly NetworkDefinition[]): Promise<void> =>
      refresh(networks.some(({ ipam, subnet_pool }) => ipam ?? subnet_pool) ? 0 : MAX_AGE_MS),
    /** Checks the routes against networks that other hosts have laid out since the last call. */
    follow: (subnets: readonly string[]): void => {
      if (subnets.some((subnet) => !knownSubnets.includes(subnet))) void refresh(MAX_AGE_MS)
      knownSubnets = subnets
    },
    /** Follows Docker's networks until the signal aborts. */
    run: (): Promise<void> => {
      const wake = { now: () => void enqueue(readNetworks) }
      return wakeOnDockerEvent({ docker, event: 'network', wake, log, signal })
    },
  }
}

/** A network of ours with another driver, such as macvlan, is not a cluster network. */
const toDockerNetworks = (networks: Awaited<ReturnType<Docker['listNetworks']>>) =>
  networks
    .filter(({ Driver, Labels }) => Driver !== 'bridge' || Labels[LABEL.network] === undefined)
    .flatMap(({ Name: name, IPAM }) =>
      IPAM.Config.flatMap(({ Subnet: subnet = '' }) => (isCidr(subnet) ? { name, subnet } : [])),
    )
    .sort((a, b) => (a.name + a.subnet < b.name + b.subnet ? -1 : 1))
