import { accessSync, constants, readFileSync } from 'node:fs'
import { docker } from '../../test/support/docker.ts'
import { inside } from '../../test/support/inside.ts'

/**
 * The host path of a container's /etc/hosts. Reading it costs the container nothing and lets the
 * benchmark use its own clock. Children share the file of their node.
 */
export const findHostsFile = async (container: string): Promise<string> => {
  const path = await docker('inspect', '-f', '{{.HostsPath}}', container)
  try {
    accessSync(path, constants.R_OK)
  } catch (cause) {
    throw new Error(`read ${path}: run this as root on the machine of the engine`, { cause })
  }
  return path
}

/** Looks up a name in a hosts file. */
export const lookupAddress = (path: string, name: string): string | undefined =>
  new RegExp(`^(\\S+) (?:\\S+ )?${name} `, 'm').exec(readFileSync(path, 'latin1'))?.[1]

/** Asserts that the file at `path` is what processes in the container read. */
export const assertSameFile = async (container: string, path: string): Promise<void> => {
  const content = await inside(container, 'cat', '/etc/hosts')
  if (content !== readFileSync(path, 'latin1').trim()) {
    throw new Error(`${path} is not /etc/hosts of ${container}`)
  }
}
