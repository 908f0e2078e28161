import { randomBytes } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { nodeDnsName } from '../../cluster/catalog/node-names.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { ZONE_ADDRESS } from './servers.ts'
import { writeDnsmasqHosts } from './write-dnsmasq-hosts.ts'

/** This node by its name, as its own programs know it. */
export type LocalDnsNode = {
  name: string
  address: string
  /** The member name, if `address` is the own container's: there each port has its own number. */
  id?: string
}

/**
 * Makes the hosts folder with the names that are there before the catalog has any. One is the node's
 * own: programs look for themselves before they serve. The other, which is returned, is known to the DNS
 * of this node only: on the host's network another server may listen at the same address.
 */
export const writeLocalNames = async (
  folder: string,
  { name, address }: LocalDnsNode,
): Promise<string> => {
  await mkdir(join(folder, 'hosts'), { recursive: true, mode: 0o755 })
  const before = await readFileIfExists(join(folder, 'hosts/self'))
  const here = before?.split(/\s/)[1] ?? `${randomBytes(8).toString('hex')}.here.serf`
  const own = nodeDnsName(name)
  const text = `${ZONE_ADDRESS} ${here}\n${own === undefined ? '' : `${address} ${own}\n`}`
  if (text !== before) await writeDnsmasqHosts(folder, 'self', text)
  return here
}
