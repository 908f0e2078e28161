// Finds a machine behind masquerading NAT before anything is sent to it. A listener would not do,
// because ufw drops what Docker's ports later accept. So the machine watches packets as they arrive.

import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { createWaker } from '../../lib/async.ts'
import { embedScript, withVariables } from '../../lib/embed-script.ts'
import { joinHostPort } from '../../lib/net.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { dialFromHost } from '../../network/advertise/host-address/helper.ts'
import { SERFNODE_IMAGE } from '../base-image/base-image.ts'
import type { OperationContext } from '../context.ts'
import { toCandidate } from '../hosts/address/candidates.ts'
import { unreachableError } from '../hosts/address/refusals.ts'
import { assertHasIpv4, nameHostInUse, toTrialMachine } from '../hosts/address/trial.ts'
import { GOSSIP_PORT } from '../run-node/gossip-port.ts'
import type { LoginFacts } from './login-facts.ts'

const WATCH_SECONDS = 60
/** For the machine's report of a packet, which on a busy machine comes long after its kernel's answer. */
const REPORT_DELAY_MS = 10_000

const WATCH_SCRIPT = withVariables(embedScript('./watch-port.sh', import.meta.url), {
  PROGRAM: embedScript('./watch-port.pl', import.meta.url),
  GOSSIP_PORT,
  WATCH_SECONDS,
})

/**
 * Throws CommandError if no packet from this host reaches the machine at any of its addresses. Where
 * that cannot be watched, as without root, the trial with containers finds it later.
 */
export const checkInbound = async (
  host: SshHost,
  { interfaces, given, loggedInAt }: LoginFacts,
  context: OperationContext,
): Promise<void> => {
  const addresses = interfaces?.map(({ address }) => address) ?? []
  if (!interfaces || addresses.includes(given ?? '')) return
  const network = { interfaces, defaultAddress: addresses[0] }
  const candidates = [given ?? '', ...addresses].flatMap(
    (address) => toCandidate(network, address, loggedInAt) ?? [],
  )
  const scope = { subject: host.at, signal: context.signal }
  const from = await nameHostInUse(context)
  const dialer = toTrialMachine(from, await context.docker(), SERFNODE_IMAGE, scope)
  const targets = candidates.map(({ address }) => joinHostPort(address, GOSSIP_PORT))
  const dial = async () => (await dialFromHost(dialer, { targets })).source !== undefined
  const progress = createProgress(context.err)
  progress.update(`trying whether ${host.at} can be reached from ${from}`)
  if (!(await isUnreachable(host, dial, context.signal).finally(progress.done))) return
  await assertHasIpv4(dialer)
  throw unreachableError({ machine: host.at, from }, candidates, GOSSIP_PORT)
}

/** True only if the machine watched in vain for as long as `dial` ran. */
const isUnreachable = async (
  host: SshHost,
  dial: () => Promise<boolean>,
  signal: AbortSignal,
): Promise<boolean> => {
  const stop = new AbortController()
  const changed = createWaker()
  let isWatching = false
  const setWatching = (value: boolean): void => {
    isWatching = value
    changed.now()
  }
  const until = AbortSignal.any([stop.signal, deadlineSignal(WATCH_SECONDS * 1000, signal)])
  const ended = () => setWatching(false)
  host
    .run(WATCH_SCRIPT, (line) => line === 'watching' && setWatching(true), until)
    .then(ended, ended)
  try {
    await changed.next(WATCH_SECONDS * 1000, signal)
    if (!isWatching || (await dial())) return false
    await changed.next(REPORT_DELAY_MS, signal)
    signal.throwIfAborted()
    return isWatching
  } finally {
    stop.abort()
  }
}
