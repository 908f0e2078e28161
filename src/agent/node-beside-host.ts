import { LABEL } from '../children/labels.ts'
import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import { pause } from '../lib/wait.ts'
import { waker } from '../lib/waker.ts'
import { routeServices } from '../reach/redirect.ts'
import { ringOn } from '../reach/ring-on.ts'
import { divide } from '../replicas/addresses.ts'
import { checkedNames, hostBeside } from '../replicas/host-beside.ts'
import { NETWORK } from '../replicas/replica-container.ts'
import { replaceNames } from '../surfaces/dns/replace-names.ts'
import type { Boot } from './boot.ts'
import { readBootOf } from './boot.ts'
import type { OwnEngine } from './own-node.ts'
import { DNS_DIR, SERVICE_NAMES_FILE } from './paths.ts'
import { reachEngine } from './reach-parts.ts'

export type BesideHostOptions = {
  engine: OwnEngine
  boot: Boot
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
}: BesideHostOptions): Promise<void> => {
  const { docker, inspect } = engine
  const wake = waker()
  const ringing = ringOn({ docker, event: 'start', label: LABEL.replica, wake, log, signal })
  let [routed, written] = ['', '']

  const find = async () => {
    const found = hostBeside(await docker.listContainers(), inspect.Id)
    const note = found && (await readBootOf(docker, found.id))
    return note?.cluster === boot.cluster ? found : undefined
  }

  const look = async (): Promise<void> => {
    const host = await find()
    const text = host && (await docker.readText(host.id, SERVICE_NAMES_FILE))
    const names = checkedNames(text ?? '')
    if (host && names !== '') {
      const [{ Subnet = '' } = {}] = (await docker.inspectNetwork(NETWORK)).IPAM.Config
      const net = divide(Subnet)
      if (net && routed !== `${net.upper} ${host.address}`) {
        const { node, labels } = reachEngine(engine, boot)
        const helper = { docker, node, labels: labels.redirect, signal }
        await routeServices(helper, { net: net.upper, via: host.address })
        routed = `${net.upper} ${host.address}`
      }
    }
    if (names === written) return
    await replaceNames(DNS_DIR, 'services', names)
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
