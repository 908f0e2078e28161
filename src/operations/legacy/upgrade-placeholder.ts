// Up to 1.1.0, for running hosts. They ignore the announcement of an upgrade, and start the replicas of
// another host when they have seen no member with that host's id for 10 s. So a plain Serf with that id shows
// up every few seconds. It has no published port, and therefore leaves again before it would be declared failed.

import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import { newMemberId } from '../../cluster/membership/member-name.ts'
import {
  parseKeyring,
  renderKeyring,
  renderSerfConfig,
} from '../../cluster/membership/serf-config.ts'
import type { HostClient } from '../../connect/api/host-client.ts'
import { readNodeFile } from '../../connect/nodes/nodes.ts'
import { joinHostPort } from '../../lib/net.ts'
import { pause } from '../../lib/time.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { PlacementView } from '../../views/placement-view.ts'

/** In memory, so that the keys reach no disk. */
const CONFIG_FILE = '/dev/shm/serf.json'
const KEYRING_FILE = '/dev/shm/keyring.json'
const KEPT_TAGS = [
  'name',
  'role',
  'ip',
  'serf_port',
  'peer_port',
  'timestamp',
  'epoch',
  STATE_TABLE,
]
/** Not a port of the node, with which it may share the host's network. */
const BIND_PORT = 17_946
const STAY_MS = 1_500
const PAUSE_MS = 500
const VISIT_TIMEOUT_MS = 15_000
const MAX_SEEDS = 3

/** Returns the function that holds the host's place until its signal aborts, if any host needs that. */
export const preparePlaceholder = async (node: HostClient, { self, hosts }: PlacementView) => {
  const oldPeers = hosts.filter(
    (host) => host.id !== self && isHostReporting(host) && isOlderThan(host, '1.9.4'),
  )
  if (oldPeers.length === 0) return undefined
  const { self: member, members } = await node.get('/v1/members')
  const own = members.find(({ id }) => id === member)
  if (!own) return undefined
  const keys = parseKeyring(await readNodeFile(node.docker, node.id, 'keyring.json'))
  if (keys) await writeFile(KEYRING_FILE, renderKeyring(keys), { mode: 0o600 })
  const config = renderSerfConfig({
    id: newMemberId(own.name),
    // At the node's own address it counts as an earlier node of this host, and not as a clone.
    serf_ip: own.addr,
    serf_port: own.port,
    bind_port: BIND_PORT,
    rpc_port: 0,
    rpcAuth: randomUUID(),
    ...(keys && { keyring_file: KEYRING_FILE }),
    tags: Object.fromEntries(Object.entries(own.tags).filter(([tag]) => KEPT_TAGS.includes(tag))),
    reconnect_ms: VISIT_TIMEOUT_MS,
    log_level: 'ERR',
  })
  await writeFile(CONFIG_FILE, config, { mode: 0o600 })
  const seeds = members
    .filter(({ id }) => oldPeers.some((peer) => peer.member === id))
    .slice(0, MAX_SEEDS)
    .map(({ addr, port }) => joinHostPort(addr, port))

  return async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      await visit(seeds)
      await pause(PAUSE_MS, signal)
    }
  }
}

const visit = async (seeds: readonly string[]): Promise<void> => {
  const args = ['agent', `-config-file=${CONFIG_FILE}`, ...seeds.map((seed) => `-join=${seed}`)]
  const serf = spawn('/usr/bin/serf', args, {
    stdio: ['ignore', 'pipe', 'ignore'],
    timeout: VISIT_TIMEOUT_MS,
    killSignal: 'SIGKILL',
  })
  serf.stdout.on('data', (text: Buffer) => {
    if (text.includes('Join completed')) setTimeout(() => serf.kill('SIGTERM'), STAY_MS)
  })
  await once(serf, 'exit').catch(() => {
    // The upgrade goes on without it, and reports the replicas that have moved.
  })
}
