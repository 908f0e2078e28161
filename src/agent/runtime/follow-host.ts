import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { writeDnsmasqHosts } from '../../network/dns/write-dnsmasq-hosts.ts'
import { routeServiceSubnet } from '../../network/proxy/redirect.ts'
import { LABEL } from '../../runtime/labels.ts'
import { findHostNode, sanitizeServiceNames } from '../../runtime/replicas/find-host-node.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-network.ts'
import { splitSubnet } from '../../runtime/replicas/service-addresses.ts'
import { toHelperEngine } from '../network/advertise-context.ts'
import type { BootRecord } from '../node/boot.ts'
import { readContainerBoot } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { DNS_DIR, SERVICE_NAMES_FILE } from '../node/paths.ts'

type FollowHostOptions = {
  engine: LocalEngine
  boot: BootRecord
  /** Called with true while the host's node provides names. */
  onChange(hasNames: boolean): void
  log: Logger
  signal: AbortSignal
}

const IDLE_POLL_MS = 60_000
/**
 * While there are services, poll faster: one that runs only on other hosts causes no event here.
 */
const ACTIVE_POLL_MS = 10_000
/** The host's node writes a new name a moment after the container has started. */
const SETTLE_MS = 500

/**
 * Lets this node's children reach services through the host's node on this machine. Unlike the way
 * through their own proxy, that needs no peer channel, and works with a host of an older release.
 */
export const followHost = async ({
  engine,
  boot,
  onChange,
  log,
  signal,
}: FollowHostOptions): Promise<void> => {
  const { docker, inspect } = engine
  const wake = createWaker()
  const watching = wakeOnDockerEvent({
    docker,
    event: 'start',
    label: LABEL.replica,
    wake,
    log,
    signal,
  })
  let currentRoute = ''
  let currentNames = ''

  const findClusterHost = async () => {
    const host = findHostNode(await docker.listContainers(), inspect.Id)
    const hostBoot = host && (await readContainerBoot(docker, host.id))
    return hostBoot?.cluster === boot.cluster ? host : undefined
  }

  const routeVia = async (address: string): Promise<void> => {
    const [{ Subnet = '' } = {}] = (await docker.inspectNetwork(REPLICA_NETWORK)).IPAM.Config
    const net = splitSubnet(Subnet)
    if (!net || currentRoute === `${net.upper} ${address}`) return
    const { node, labels } = toHelperEngine(engine, boot)
    const helper = { docker, node, labels: labels.redirect, signal }
    await routeServiceSubnet(helper, { net: net.upper, via: address })
    currentRoute = `${net.upper} ${address}`
  }

  const syncNames = async (): Promise<void> => {
    const host = await findClusterHost()
    const text = host && (await docker.readText(host.id, SERVICE_NAMES_FILE))
    const names = sanitizeServiceNames(text ?? '')
    if (host && names !== '') await routeVia(host.address)
    if (names === currentNames) return
    await writeDnsmasqHosts(DNS_DIR, 'services', names)
    currentNames = names
    onChange(names !== '')
  }

  while (!signal.aborted) {
    await syncNames().catch((error: unknown) => {
      if (signal.aborted) return
      log.debug({ error: describeError(error) }, 'could not read the service names of this host')
    })
    await wake.next(currentNames === '' ? IDLE_POLL_MS : ACTIVE_POLL_MS, signal)
    await pause(SETTLE_MS, signal)
  }
  await watching
}
