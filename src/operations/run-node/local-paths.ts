import { readFile } from 'node:fs/promises'
import { type EngineAddress, formatEngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { NodeRunSpec } from './docker-run-line.ts'

/**
 * A remote engine cannot mount local paths. A local serfnode.yml is copied into the container
 * instead, and a volume with a relative path is rejected.
 */
export const withoutLocalPaths = async (
  node: NodeRunSpec,
  volumeOptions: readonly string[],
  address: EngineAddress,
): Promise<NodeRunSpec> => {
  if (address.type === 'unix') return node
  const localVolume = volumeOptions.find((volume) => /^\..*:/.test(volume))
  if (localVolume !== undefined) {
    const engine = formatEngineAddress(address)
    throw new CommandError(
      'usage',
      `--volume ${localVolume}: this path is on this machine, but the Docker engine is at ${engine}`,
      {
        hint: 'use the absolute path of a folder on that host, or the name of a volume',
      },
    )
  }
  const { yaml, ...rest } = node
  if (yaml === undefined) return node
  const content = await readFile(yaml)
  return { ...rest, files: [{ name: 'serfnode.yml', content, mode: 0o644 }] }
}
