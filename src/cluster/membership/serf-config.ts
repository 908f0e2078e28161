import { isIPv6 } from 'node:net'
import { joinHostPort } from '../../lib/net.ts'

/** What differs from node to node in Serf's configuration. */
export type SerfConfigInput = {
  /** The member name. */
  id: string
  /** Where others reach it. */
  serf_ip: string
  serf_port: number
  /** Where it listens in the container. */
  bind_port: number
  rpc_port: number
  rpcAuth: string
  /** Where Serf keeps its gossip keys; absent: gossip in the clear (SERFNODE_INSECURE=1). */
  keyring_file?: string
  tags: Record<string, string>
  /** How long a member that has failed stays in the list. */
  reconnect_ms: number
  log_level: string
}

/**
 * The text of Serf's configuration file. Tombstones are short since each start of a node makes
 * a new member name; failed members are kept long, so that a healed cut finds them.
 */
export const renderSerfConfig = (facts: SerfConfigInput): string =>
  `${JSON.stringify(
    {
      node_name: facts.id,
      bind: joinHostPort(wildcardAddress(facts.serf_ip), facts.bind_port),
      advertise: joinHostPort(facts.serf_ip, facts.serf_port),
      rpc_addr: `127.0.0.1:${facts.rpc_port}`,
      rpc_auth: facts.rpcAuth,
      ...(facts.keyring_file === undefined ? {} : { keyring_file: facts.keyring_file }),
      tags: facts.tags,
      log_level: facts.log_level,
      profile: 'lan',
      tombstone_timeout: '1h',
      reconnect_timeout: `${facts.reconnect_ms}ms`,
      leave_on_terminate: true,
      skip_leave_on_interrupt: true,
    },
    null,
    2,
  )}\n`

/** Where to listen: at IPv6, too, where that is told; not every host has it. */
export const wildcardAddress = (serf_ip: string): string => (isIPv6(serf_ip) ? '::' : '0.0.0.0')

/** The text of a keyring as Serf reads and writes it: the key in use first. */
export const renderKeyring = (keys: readonly string[]): string => `${JSON.stringify(keys)}\n`

/** The keys of a keyring; undefined while Serf is writing it, or when it is none. */
export const parseKeyring = (text: string | undefined): string[] | undefined => {
  try {
    const keys: unknown = JSON.parse(text ?? '')
    const isRing = Array.isArray(keys) && keys.length > 0
    return isRing && keys.every((key) => typeof key === 'string') ? keys : undefined
  } catch {
    return undefined
  }
}
