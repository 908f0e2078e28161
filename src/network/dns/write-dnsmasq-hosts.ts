import { rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Replaces a file of the folder `hosts` below `folder`, or of another one there. It is made outside of it: there dnsmasq would read
 * it under its first name too. Nothing is flushed to the disk, since the folder does not outlive the
 * container's run.
 */
export const writeDnsmasqHosts = async (
  folder: string,
  file: string,
  text: string,
  hosts = 'hosts',
): Promise<void> => {
  // Other files may be replaced at the same moment.
  const beside = join(folder, `${hosts}-${file}.new`)
  await writeFile(beside, text, { mode: 0o644 })
  await rename(beside, join(folder, hosts, file))
}
