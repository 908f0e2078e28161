import { randomBytes } from 'node:crypto'
import { uptime } from 'node:os'
import { newMemberId } from '../../cluster/membership/member-name.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { readFileIfExists, saveJson } from '../../lib/files.ts'
import type { Advertisement } from '../../network/advertise/advertisement.ts'
import { BOOT_FILE } from './paths.ts'

/**
 * Who this node is for the life of its container. It is made at the start, and read again by an agent
 * that was restarted. Other nodes on the engine read it to find this one.
 */
export type BootRecord = Advertisement & {
  /** The member name: `<name>.<6 hex>`. */
  id: string
  name: string
  cluster: string
  role: string
  rpcAuth: string
  /** Unix seconds of the container's start, as text. */
  timestamp: string
  /** How long the host was up then, in seconds: the clock may be set later. */
  hostUp: number
  /** The name of its host, as the engine tells it. */
  host?: string
  /** It had another id before, which its children were given. */
  isRenamed?: boolean
}

export const readBoot = async (): Promise<BootRecord | undefined> => {
  const text = await readFileIfExists(BOOT_FILE)
  return text === undefined ? undefined : (JSON.parse(text) as BootRecord)
}

/** What the node in another container has noted; rejects when that cannot be read now. */
export const readContainerBoot = async (
  docker: Pick<Docker, 'readText'>,
  containerId: string,
): Promise<Partial<BootRecord> | undefined> => {
  const text = await docker.readText(containerId, BOOT_FILE)
  return text === undefined ? undefined : (JSON.parse(text) as Partial<BootRecord>)
}

export const createBoot = (
  facts: Omit<BootRecord, 'id' | 'rpcAuth' | 'timestamp' | 'hostUp'>,
  startedAtMs: number,
): BootRecord => ({
  ...facts,
  id: newMemberId(facts.name),
  rpcAuth: randomBytes(24).toString('base64url'),
  timestamp: formatTimestamp(startedAtMs),
  hostUp: uptime(),
})

export const formatTimestamp = (unixMs: number): string => (unixMs / 1000).toFixed(3)

/** The same node after it has moved: a new member that is reached in another way. */
export const withNewAddress = (
  { relay: _, problem: __, ...same }: BootRecord,
  next: Advertisement & Pick<BootRecord, 'id'>,
): BootRecord => ({ ...same, ...next, isRenamed: true })

export const saveBoot = (boot: BootRecord): Promise<void> => saveJson(BOOT_FILE, boot)
