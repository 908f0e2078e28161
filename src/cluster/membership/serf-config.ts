import { isIPv6 } from 'node:net'
import * as v from 'valibot'
import { parseJsonAs } from '../../lib/json-schemas.ts'
import { joinHostPort } from '../../lib/net.ts'

/** The parts of Serf's configuration that differ between nodes. */
export type SerfConfigInput = {
  /** The member name. */
  id: string
  /** The advertise address. */
  serf_ip: string
  serf_port: number
  /** The port that Serf listens on in the container. */
  bind_port: number
  rpc_port: number
  rpcAuth: string
  /** Absent if gossip is not encrypted (SERFNODE_INSECURE=1). */
  keyring_file?: string
  tags: Record<string, string>
  /** How long a failed member stays in the list. */
  reconnect_ms: number
  log_level: string
}

/**
 * Renders Serf's configuration file. Tombstones are short-lived because every start creates a new
 * member name. Failed members are kept long, so that they are found again after a partition.
 */
export const renderSerfConfig = (input: SerfConfigInput): string =>
  `${JSON.stringify(
    {
      node_name: input.id,
      bind: joinHostPort(wildcardAddress(input.serf_ip), input.bind_port),
      advertise: joinHostPort(input.serf_ip, input.serf_port),
      rpc_addr: `127.0.0.1:${input.rpc_port}`,
      rpc_auth: input.rpcAuth,
      ...(input.keyring_file === undefined ? {} : { keyring_file: input.keyring_file }),
      tags: input.tags,
      log_level: input.log_level,
      profile: 'lan',
      tombstone_timeout: '1h',
      reconnect_timeout: `${input.reconnect_ms}ms`,
      leave_on_terminate: true,
      skip_leave_on_interrupt: true,
    },
    null,
    2,
  )}\n`

const ConfigFileSchema = v.pipe(v.string(), v.parseJson(), v.object({ node_name: v.string() }))

/** Whether a configuration file is that of this member. A member never changes its address. */
export const isConfigOfMember = (text: string, id: string | undefined): boolean => {
  const result = v.safeParse(ConfigFileSchema, text)
  return result.success && result.output.node_name === id
}

/** The address to listen on. Uses IPv6 only if that is advertised, since not every host has it. */
export const wildcardAddress = (serf_ip: string): string => (isIPv6(serf_ip) ? '::' : '0.0.0.0')

/** Renders a keyring file in Serf's format, the primary key first. */
export const renderKeyring = (keys: readonly string[]): string => `${JSON.stringify(keys)}\n`

const KeyringFileSchema = v.pipe(v.array(v.string()), v.nonEmpty())

/** Returns undefined if the keyring file is missing or invalid, as it is while Serf writes it. */
export const parseKeyring = (text: string | undefined): string[] | undefined =>
  parseJsonAs(KeyringFileSchema, text)
