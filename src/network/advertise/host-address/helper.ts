// Runs `main.ts` in short-lived containers, since a node cannot see the network of its host.

import * as v from 'valibot'
import { type HelperContext, runNodeHelper } from '../../../drivers/docker/helpers/node-helper.ts'
import { isAddress, isCidr } from '../../../lib/ip.ts'
import { NetworkError } from '../../errors.ts'
import type { DialRequest, DialResult } from './dial.ts'
import type { HostNetwork, HostNetworkRequest } from './host-network.ts'

export const HELPER_PROGRAM = ['/usr/local/bin/node', '/usr/lib/serfnode/host-address.cjs']

const MAX_TARGETS = 16

export const Ipv4Schema = v.pipe(
  v.string(),
  v.check((text) => isAddress(text, 4)),
)

export const Ipv4RangeSchema = v.pipe(
  v.string(),
  v.check((text) => isCidr(text, 4)),
)

const HostNetworkSchema = v.object({
  interfaces: v.array(
    v.object({ name: v.string(), address: Ipv4Schema, network: Ipv4RangeSchema }),
  ),
  defaultAddress: v.optional(Ipv4Schema),
  routed: v.optional(Ipv4Schema),
  answered: v.optional(Ipv4Schema),
})

const DialResultSchema = v.object({
  source: v.optional(Ipv4Schema),
  seenAs: v.optional(Ipv4Schema),
})

/** The addresses of the engine's host. Throws NetworkError `host-address`, or the engine's error. */
export const describeHostNetwork = async (
  context: HelperContext,
  { towards, fallback }: HostNetworkRequest,
): Promise<HostNetwork> => {
  const request = {
    towards: towards.slice(0, MAX_TARGETS),
    fallback: fallback && { ...fallback, peers: fallback.peers.slice(0, MAX_TARGETS) },
  }
  const line = await runNodeHelper(context, 'host-address', {
    Entrypoint: HELPER_PROGRAM,
    Cmd: ['describe', JSON.stringify(request)],
    HostConfig: { NetworkMode: 'host' },
  })
  return parseLine(HostNetworkSchema, line, 'determine the address of the host')
}

/** Connects from a container on the default bridge, as a node does. Throws like the above. */
export const dialFromHost = async (
  context: HelperContext,
  request: DialRequest,
): Promise<DialResult> => {
  const line = await runNodeHelper(context, 'dial', {
    Entrypoint: HELPER_PROGRAM,
    Cmd: ['dial', JSON.stringify(request)],
    HostConfig: {},
  })
  return parseLine(DialResultSchema, line, `try a connection to ${request.targets.join(', ')}`)
}

const parseLine = <Output>(
  schema: v.GenericSchema<unknown, Output>,
  line: string | undefined,
  operation: string,
): Output => {
  const result = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), line)
  if (result.success) return result.output
  const printed = line === undefined ? 'nothing' : `"${line.slice(0, 80)}"`
  throw new NetworkError('host-address', `${operation}: the helper container printed ${printed}`, {
    retryable: true,
  })
}
