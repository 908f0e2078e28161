import { rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Atomically replaces `folder/hosts/file`. The temporary file lies outside of `hosts`, where dnsmasq
 * would read it too. There is no fsync, since the folder does not outlive the container's run.
 */
export const writeDnsmasqHosts = async (
  folder: string,
  file: string,
  text: string,
  hosts = 'hosts',
): Promise<void> => {
  // The name is unique because other files may be replaced concurrently.
  const temporary = join(folder, `${hosts}-${file}.new`)
  await writeFile(temporary, text, { mode: 0o644 })
  await rename(temporary, join(folder, hosts, file))
}
