import { readFileSync, statSync } from 'node:fs'
import { getContainerPid } from './processes.ts'

/** Returns a substring test on a file, which is read again only when it has changed. */
const cachedFile = (path: string): ((text: string) => boolean) => {
  let lastMtime = -1n
  let inode = -1n
  let content = ''
  return (text) => {
    const { mtimeNs, ino } = statSync(path, { bigint: true })
    if (mtimeNs !== lastMtime || ino !== inode) {
      content = readFileSync(path, 'latin1')
      lastMtime = mtimeNs
      inode = ino
    }
    return content.includes(text)
  }
}

/** Returns a test of whether both a node's hosts file and its JSON file contain an address. */
export const watchOutputFiles = async (
  container: string,
  hostsFile: string,
): Promise<(address: string) => boolean> => {
  const root = `/proc/${await getContainerPid(container)}/root`
  const hosts = cachedFile(hostsFile)
  const json = cachedFile(`${root}/serfnode/serfnodes_by_id.json`)
  return (address) => hosts(`${address} `) && json(`"${address}"`)
}
