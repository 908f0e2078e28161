import { randomBytes } from 'node:crypto'
import { uptime } from 'node:os'
import * as v from 'valibot'
import { newMemberId } from '../../cluster/membership/member-name.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { saveJson } from '../../lib/files.ts'
import { partlyChecked } from '../../lib/json-schemas.ts'
import { readStateFile, type StateFile, salvageWhole } from '../../lib/state-file.ts'
import type { Advertisement, HostAdvertisement } from '../../network/advertise/advertisement.ts'
import type { Settings } from '../../spec/types.ts'
import { BOOT_FILE } from './paths.ts'

/**
 * The identity of this node until its container stops, saved as boot.json. A restarted agent reads it
 * back, and other nodes on the engine read it to find this one.
 */
export type BootRecord = Advertisement & {
  /** The member name: `<name>.<6 hex>`. */
  id: string
  name: string
  cluster: string
  role: string
  rpcAuth: string
  /** The start time of the container in unix seconds. */
  timestamp: string
  /** The host's uptime at that moment, in seconds. It stays valid if the clock is set later. */
  hostUp: number
  /** The host name that the engine reports. */
  host?: string
  /** Whether the node had another member name before, which its children still have. */
  isRenamed?: boolean
}

const BootSchema = partlyChecked<BootRecord>(
  v.object({
    ...v.entriesFromList(['id', 'name', 'cluster', 'role', 'rpcAuth', 'serf_ip'], v.string()),
    ...v.entriesFromList(['serf_port', 'bind_port', 'rpc_port', 'peer_port'], v.number()),
  }),
)

export const readBoot = (path = BOOT_FILE): Promise<StateFile<BootRecord>> =>
  readStateFile(path, salvageWhole(BootSchema))

/** Reads the boot record of the node in another container. Rejects if it cannot be read now. */
export const readContainerBoot = async (
  docker: Pick<Docker, 'readText'>,
  containerId: string,
): Promise<Partial<BootRecord> | undefined> => {
  const text = await docker.readText(containerId, BOOT_FILE)
  return text === undefined ? undefined : (JSON.parse(text) as Partial<BootRecord>)
}

export const createBoot = (
  fields: Omit<BootRecord, 'id' | 'rpcAuth' | 'timestamp' | 'hostUp'>,
  startedAtMs: number,
): BootRecord => ({
  ...fields,
  id: newMemberId(fields.name),
  rpcAuth: randomBytes(24).toString('base64url'),
  timestamp: formatTimestamp(startedAtMs),
  hostUp: uptime(),
})

export const formatTimestamp = (unixMs: number): string => (unixMs / 1000).toFixed(3)

/** The boot record after an address change: the same node as a new member. */
export const withNewAddress = (
  { relay: _, problem: __, ...unchanged }: BootRecord,
  next: Advertisement & Pick<BootRecord, 'id'>,
): BootRecord => ({ ...withoutBinding(unchanged), ...next, isRenamed: true })

/** The boot record with the same ports at another address of the host. */
export const withHostAddress = (boot: BootRecord, host: HostAdvertisement): BootRecord => ({
  ...withoutBinding(boot),
  ...host,
})

const withoutBinding = ({ bind_ip: _, address_inputs: __, ...rest }: BootRecord): BootRecord => rest

export const saveBoot = (boot: BootRecord): Promise<void> => saveJson(BOOT_FILE, boot)

/** Where other nodes reach this one's proxy. A host that publishes no port serves those of its engine. */
export const findProxyPort = (
  boot: Pick<BootRecord, 'forwarder_port' | 'ports_at'>,
  { host, insecure, forwarder_port }: Pick<Settings, 'host' | 'insecure' | 'forwarder_port'>,
): number | undefined =>
  boot.forwarder_port ?? (host && !insecure && boot.ports_at === 'own' ? forwarder_port : undefined)
