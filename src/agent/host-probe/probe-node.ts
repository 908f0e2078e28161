import { statfs } from 'node:fs/promises'
import { parseKeyring } from '../../cluster/membership/serf-config.ts'
import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { readFileIfExists } from '../../lib/files.ts'
import type { KnownPeers } from '../../network/tunnel/known-peers.ts'
import { MTUS, probePath } from '../../network/tunnel/path-probe.ts'
import { assessDisk, listDiskWarnings } from '../../runtime/health/disk-space.ts'
import { measureOverload } from '../../runtime/health/host-load.ts'
import type {
  PathReport,
  PortResult,
  ProbeReport,
  ProbeRequest,
  ProbeTarget,
} from '../../views/schema/host-probe.ts'
import type { BootRecord } from '../node/boot.ts'
import { BOOT_FILE, SERF_KEYRING_FILE, TUNNEL_PEERS_FILE } from '../node/paths.ts'
import { encodeGossipPing } from './gossip-ping.ts'
import { tryTcp, tryUdp } from './try-port.ts'

const PATH_ATTEMPTS = 3
/** Too little to create a container or to save the records. */
const FULL_DISK_BYTES = 10e6

/** Runs in the host's node, whose packets take the same way as those of its agent. */
export const probeNode = async ({
  targets,
  relay,
}: Extract<ProbeRequest, { type: 'node' }>): Promise<ProbeReport<'node'>> => {
  const [key] = parseKeyring(await readFileIfExists(SERF_KEYRING_FILE)) ?? []
  const known = await readJson<KnownPeers>(TUNNEL_PEERS_FILE)
  const boot = await readJson<BootRecord>(BOOT_FILE)
  const [paths, relayResult, disk, overload] = await Promise.all([
    Promise.all(targets.map((target) => probeTarget(target, known[target.id], key))),
    relay && tryTcp(relay.address, relay.port),
    measureDisks(),
    measureOverload(),
  ])
  return {
    paths: paths.flat(),
    isRelayOpen: relayResult && relayResult !== 'silent',
    bindAddress: boot.bind_ip,
    portsProblem: boot.problem,
    disk,
    overload,
  }
}

/** Not `readStateFile`, which would move a damaged file away. */
const readJson = async <Content>(path: string): Promise<Partial<Content>> => {
  try {
    return JSON.parse((await readFileIfExists(path)) ?? '{}') ?? {}
  } catch {
    return {}
  }
}

const probeTarget = async (
  { id, gossipPort, peerPort, ...target }: ProbeTarget,
  { identity, ...known }: KnownPeers[string] = {},
  key: string | undefined,
): Promise<PathReport[]> => {
  const address = target.address ?? known.address
  if (address === undefined) return []
  const tcp = async (use: PortResult['use'], port: number): Promise<PortResult> => ({
    use,
    port: `${port}/tcp`,
    result: await tryTcp(address, port),
  })
  const udp = async (use: PortResult['use'], port: number, answer: Promise<unknown>) => ({
    use,
    port: `${port}/udp`,
    result: (await answer) === undefined ? ('silent' as const) : ('open' as const),
  })
  const pathMtu = identity && measurePath({ hostId: id, address, port: identity.port })
  const ports = await Promise.all([
    tcp('gossip', gossipPort),
    udp('gossip-udp', gossipPort, tryUdp(address, gossipPort, encodeGossipPing(key))),
    tcp('peer-channel', peerPort),
    ...(pathMtu ? [tcp('fallback', identity.port), udp('tunnel', identity.port, pathMtu)] : []),
  ])
  return [{ id, address, publicKey: identity?.publicKey, ports, pathMtu: await pathMtu }]
}

const measurePath = async (target: Parameters<typeof probePath>[0]) => {
  for (let attempt = 0; attempt < PATH_ATTEMPTS; attempt++) {
    const size = await probePath(target, MTUS)
    if (size !== undefined) return size
  }
  return undefined
}

/** The node's root file system is on the engine's disk. */
const measureDisks = async (): Promise<ProbeReport<'node'>['disk']> => {
  const disks = [
    assessDisk('engine', await statfs('/')),
    assessDisk('state', await statfs(STATE_DIR)),
  ]
  const freeBytes = Math.min(...disks.map(({ bytes }) => bytes.free))
  const hasNoInode = disks.some(({ inodes }) => inodes.total > 0 && inodes.free === 0)
  return {
    freeBytes,
    isFull: freeBytes < FULL_DISK_BYTES || hasNoInode,
    warnings: listDiskWarnings(disks),
  }
}
