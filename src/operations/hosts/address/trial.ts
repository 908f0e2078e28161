// Tries whether an address of a machine works for the cluster. The trial uses a published port with the
// number of gossip, because firewalls treat those unlike any other.

import { randomUUID } from 'node:crypto'
import type { HostClient } from '../../../connect/api/host-client.ts'
import type { ConnectContext } from '../../../connect/context.ts'
import { resolveEngineAddress } from '../../../connect/engine/connect.ts'
import { requireHostNode } from '../../../connect/nodes/find-host.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { parsePortConflict } from '../../../drivers/docker/diagnose.ts'
import { formatEngineAddress } from '../../../drivers/docker/endpoint/address.ts'
import { helperConfig } from '../../../drivers/docker/helpers/helper-config.ts'
import { readFirstLogLine, runHelper } from '../../../drivers/docker/helpers/lifecycle.ts'
import type { HelperContext } from '../../../drivers/docker/helpers/node-helper.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { stableHash } from '../../../lib/hash.ts'
import { joinHostPort } from '../../../lib/net.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import type { DialRequest, DialResult } from '../../../network/advertise/host-address/dial.ts'
import {
  describeHostNetwork,
  dialFromHost,
  HELPER_PROGRAM,
} from '../../../network/advertise/host-address/helper.ts'
import { LABEL } from '../../../runtime/labels.ts'
import type { AddressCandidate } from './candidates.ts'
import { type AddressedHost, engineOf } from './host-addresses.ts'
import { noIpv4Error } from './refusals.ts'

/** Over ssh, `this host` would be taken for the user's own machine. */
export const nameHostInUse = async (context: ConnectContext): Promise<string> => {
  const address = await resolveEngineAddress(context)
  return address.type === 'unix' ? 'this host' : formatEngineAddress(address)
}

/** Enough to start Node.js on an overloaded machine. */
const START_TIMEOUT_MS = 60_000

/** A machine on which a command runs helpers, from an image of this release. */
export type TrialMachine = HelperContext & { name: string }

/**
 * `subject` is the machine whose address is sought. Helpers are named after it, so a repeated command
 * replaces those of a killed one, and commands about different machines can run together.
 */
export type TrialScope = { subject: string; signal: AbortSignal }

export const toTrialMachine = (
  name: string,
  docker: Docker,
  image: string,
  { subject, signal }: TrialScope,
): TrialMachine => ({
  name,
  docker,
  node: { id: stableHash(subject), image },
  labels: { [LABEL.helper]: 'address-trial' },
  timeoutMs: START_TIMEOUT_MS,
  signal,
})

/** The machine of a host that is up, with the image of its node. */
export const openHostMachine = async (
  client: HostClient,
  host: AddressedHost,
  scope: TrialScope,
): Promise<TrialMachine> => {
  const docker = engineOf(client, host)
  const { Image } = await requireHostNode(docker, host.name)
  return toTrialMachine(host.name, docker, Image, scope)
}

/** For a dialer that has reached nothing, so that the other machine is not blamed for that. */
export const assertHasIpv4 = async (dialer: TrialMachine): Promise<void> => {
  const { interfaces } = await describeHostNetwork(dialer, { towards: [] })
  if (interfaces.length === 0) throw noIpv4Error(dialer.name)
}

type TrialResult = {
  /** The dialers that cannot connect. */
  failed: string[]
  /** Those that could not run the helper. If the first one cannot, the trial rejects. */
  untried: string[]
  /** Where the connection of the first one came from. */
  seenAs: string | undefined
}

export const tryCandidate = (
  machine: TrialMachine,
  candidate: AddressCandidate & { port: number },
  dialers: readonly TrialMachine[],
): Promise<TrialResult> =>
  withListener(machine, candidate, async (request) => {
    const settled = await Promise.allSettled(dialers.map((each) => dialFromHost(each, request)))
    machine.signal.throwIfAborted()
    if (settled[0]?.status === 'rejected') throw settled[0].reason
    const results = settled.map((each) => (each.status === 'fulfilled' ? each.value : undefined))
    const listNames = (matches: (result: DialResult | undefined) => boolean): string[] =>
      dialers.filter((_, index) => matches(results[index])).map(({ name }) => name)
    return {
      failed: listNames((result) => result !== undefined && result.source === undefined),
      untried: listNames((result) => result === undefined),
      seenAs: results[0]?.seenAs,
    }
  })

const withListener = async <Result>(
  { docker, node, labels, signal }: HelperContext,
  { address, local, port }: AddressCandidate & { port: number },
  dial: (request: DialRequest) => Promise<Result>,
): Promise<Result> => {
  const [password, targets] = [randomUUID(), [joinHostPort(address, port)]]
  const config = helperConfig({
    Image: node.image,
    Entrypoint: HELPER_PROGRAM,
    Cmd: ['listen', JSON.stringify({ port, password })],
    Labels: labels,
    ExposedPorts: { [`${port}/tcp`]: {} },
    HostConfig: {
      PortBindings: { [`${port}/tcp`]: [{ HostIp: local, HostPort: String(port) }] },
      AutoRemove: true,
    },
  })
  const helper = {
    name: `serfnode-listen-${node.id.slice(0, 12)}`,
    config,
    onConflict: 'replace' as const,
  }
  try {
    return await runHelper(docker, { ...helper, removesVolumes: true }, async (id) => {
      const line = await readFirstLogLine(docker, id, deadlineSignal(START_TIMEOUT_MS, signal))
      signal.throwIfAborted()
      if (line === String(port)) return dial({ targets, password })
      throw new CommandError('failed', `listen at ${local}:${port}: ${line ?? 'no answer'}`)
    })
  } catch (error) {
    // The machine's node listens there already, which serves as well.
    if (parsePortConflict(error)) return dial({ targets })
    throw error
  }
}
