import { OPEN_TO_HOSTS_FILE } from '../../../cluster/secret/secret-file.ts'
import type { HostClient } from '../../../connect/api/host-client.ts'
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import type { ContainerInspect, Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { pollUntil } from '../../../lib/time.ts'
import {
  ADDRESS_CHOICE_FILE,
  type AddressChoice,
  formatAddressChoice,
} from '../../../network/advertise/host-address/address-files.ts'
import { type AddressedHost, listAddressedHosts } from './host-addresses.ts'

const APPLY = { timeoutMs: 120_000, intervalMs: 300 }
const SAVE_AND_RESTART = embedScript('./save-and-restart.sh', import.meta.url)

/** The SERF_IP of a node's container. */
export const findSerfIp = ({ Config }: Pick<ContainerInspect, 'Config'>): string | undefined =>
  Config.Env.map((entry) => /^(?:SERF_)?IP=(.+)$/.exec(entry)?.[1]).find(Boolean)

/** Saves the choice in a running node, which then takes that address and opens its ports. */
export const saveAddressChoice = async (
  docker: Docker,
  node: ContainerInspect,
  choice: AddressChoice | undefined,
): Promise<void> => {
  const text = formatAddressChoice(choice && { ...choice, overrides: findSerfIp(node) })
  const { exitCode, stderr } = await docker.exec(node.Id, {
    cmd: ['sh', '-ec', SAVE_AND_RESTART, 'sh', text, ADDRESS_CHOICE_FILE, OPEN_TO_HOSTS_FILE],
  })
  if (exitCode !== 0) throw new CommandError('failed', `save the address: ${stderr.trim()}`)
}

const isUp = (host: AddressedHost): boolean => isHostReachable(host) && host.state !== 'starting'

/** Resolves to whether this host sees `id` at the address in time, and the `others` as before. */
export const awaitAddress = async (
  client: HostClient,
  { id, address, others }: { id: string; address: string; others: readonly string[] },
): Promise<boolean> => {
  const isApplied = async (): Promise<boolean> => {
    // This host's own agent may be restarting.
    const hosts = (await listAddressedHosts(client).catch(() => [])).filter(isUp)
    return (
      hosts.some((host) => host.id === id && host.gossip?.addr === address) &&
      others.every((other) => hosts.some((host) => host.id === other))
    )
  }
  const isDone = await pollUntil(isApplied, { ...APPLY, signal: client.signal })
  client.signal.throwIfAborted()
  return isDone === true
}
