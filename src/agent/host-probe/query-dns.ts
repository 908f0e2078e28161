import { randomBytes } from 'node:crypto'
import { readFileIfExists } from '../../lib/files.ts'
import type { DnsReply } from '../../views/schema/host-probe.ts'
import { RESOLV_CONF } from '../node/paths.ts'
import { tryUdp } from './try-port.ts'

/** It exists nowhere (RFC 6761), so a resolver need not ask anybody. */
const OUTSIDE_NAME = 'serfnode-doctor.invalid'
const HEADER_BYTES = 12
const [NOERROR, NXDOMAIN] = [0, 3]
/** Resolver libraries ignore the others. */
const MAX_RESOLVERS = 3

export const listResolvers = async (): Promise<string[]> =>
  [...((await readFileIfExists(RESOLV_CONF)) ?? '').matchAll(/^nameserver\s+(\S+)/gm)]
    .flatMap(([, address]) => address ?? [])
    .slice(0, MAX_RESOLVERS)

/** Asks this one server for an IPv4 address. */
export const queryDns = async (
  server: string,
  name = OUTSIDE_NAME,
  port = 53,
): Promise<DnsReply> => {
  const reply = await tryUdp(server, port, encodeQuery(name))
  if (!reply || reply.length < HEADER_BYTES) return 'silent'
  const code = reply.readUInt16BE(2) & 0xf
  if (code !== NOERROR && code !== NXDOMAIN) return 'error'
  return reply.readUInt16BE(6) > 0 ? 'address' : 'no-address'
}

/** RFC 1035, section 4.1: one recursive question of type A and class IN. */
const encodeQuery = (name: string): Buffer =>
  Buffer.concat([
    randomBytes(2),
    Buffer.of(1, 0, 0, 1, 0, 0, 0, 0, 0, 0),
    ...name.split('.').flatMap((label) => [Buffer.of(label.length), Buffer.from(label)]),
    Buffer.of(0, 0, 1, 0, 1),
  ])
