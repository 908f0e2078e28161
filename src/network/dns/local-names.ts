import { randomBytes } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { nodeDnsName } from '../../cluster/catalog/node-names.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { ZONE_ADDRESS } from './servers.ts'
import { writeDnsmasqHosts } from './write-dnsmasq-hosts.ts'

/** This node's name and address, as its own programs resolve it. */
export type LocalDnsNode = {
  name: string
  address: string
  /** The member id, if `address` is the container's own, where no port is remapped. */
  id?: string
}

/**
 * Creates the hosts folder with the names that must exist before the catalog has any. One is the
 * node's own, since programs resolve themselves before they serve. The other is a random probe name,
 * which is returned: on the host's network it distinguishes our dnsmasq from another on its address.
 */
export const writeLocalNames = async (
  folder: string,
  { name, address }: LocalDnsNode,
): Promise<string> => {
  await mkdir(join(folder, 'hosts'), { recursive: true, mode: 0o755 })
  const existing = await readFileIfExists(join(folder, 'hosts/self'))
  const probeName = existing?.split(/\s/)[1] ?? `${randomBytes(8).toString('hex')}.here.serf`
  const localName = nodeDnsName(name)
  const text = `${ZONE_ADDRESS} ${probeName}\n${localName === undefined ? '' : `${address} ${localName}\n`}`
  if (text !== existing) await writeDnsmasqHosts(folder, 'self', text)
  return probeName
}
