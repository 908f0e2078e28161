import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { writeDnsmasqHosts } from '../../network/dns/write-dnsmasq-hosts.ts'
import { routeServiceSubnet } from '../../network/proxy/redirect.ts'
import { LABEL } from '../../runtime/labels.ts'
import { findHostNode, sanitizeServiceNames } from '../../runtime/replicas/find-host-node.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-container.ts'
import { splitSubnet } from '../../runtime/replicas/service-addresses.ts'
import { toHelperEngine } from '../network/advertise-context.ts'
import type { BootRecord } from '../node/boot.ts'
import { readContainerBoot } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { DNS_DIR, SERVICE_NAMES_FILE } from '../node/paths.ts'

export type FollowHostOptions = {
  engine: LocalEngine
  boot: BootRecord
  log: Logger
  signal: AbortSignal
}

const LOOK_MS = 60_000
/** No container starts here for a service that runs on other hosts only. */
const BESIDE_MS = 10_000
/** The host's node writes a new name a moment after its container is there. */
const SETTLE_MS = 500

/** Has the children of this node reach the services of its host by their names, as those do each other. */
export const followHost = async ({
  engine,
  boot,
  log,
  signal,
}: FollowHostOptions): Promise<void> => {
  const { docker, inspect } = engine
  const wake = createWaker()
  const ringing = wakeOnDockerEvent({
    docker,
    event: 'start',
    label: LABEL.replica,
    wake,
    log,
    signal,
  })
  let [routed, written] = ['', '']

  const find = async () => {
    const found = findHostNode(await docker.listContainers(), inspect.Id)
    const note = found && (await readContainerBoot(docker, found.id))
    return note?.cluster === boot.cluster ? found : undefined
  }

  const look = async (): Promise<void> => {
    const host = await find()
    const text = host && (await docker.readText(host.id, SERVICE_NAMES_FILE))
    const names = sanitizeServiceNames(text ?? '')
    if (host && names !== '') {
      const [{ Subnet = '' } = {}] = (await docker.inspectNetwork(REPLICA_NETWORK)).IPAM.Config
      const net = splitSubnet(Subnet)
      if (net && routed !== `${net.upper} ${host.address}`) {
        const { node, labels } = toHelperEngine(engine, boot)
        const helper = { docker, node, labels: labels.redirect, signal }
        await routeServiceSubnet(helper, { net: net.upper, via: host.address })
        routed = `${net.upper} ${host.address}`
      }
    }
    if (names === written) return
    await writeDnsmasqHosts(DNS_DIR, 'services', names)
    written = names
  }

  while (!signal.aborted) {
    await look().catch((error: unknown) => {
      if (signal.aborted) return
      log.debug({ error: describeError(error) }, 'could not look for the services of this host')
    })
    await wake.next(written === '' ? LOOK_MS : BESIDE_MS, signal)
    await pause(SETTLE_MS, signal)
  }
  await ringing
}
