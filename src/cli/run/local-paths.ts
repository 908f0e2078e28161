import { readFile } from 'node:fs/promises'
import { type EngineAddress, formatEngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { CliError } from '../cli-error.ts'
import type { NodeRunSpec } from './docker-run-line.ts'

/**
 * An engine elsewhere mounts what is there: a YAML of this machine is written into the container, and
 * a volume by a path from here is refused.
 */
export const withoutLocalPaths = async (
  node: NodeRunSpec,
  given: readonly string[],
  address: EngineAddress,
): Promise<NodeRunSpec> => {
  if (address.type === 'unix') return node
  const ours = given.find((volume) => /^\..*:/.test(volume))
  if (ours !== undefined) {
    const at = formatEngineAddress(address)
    throw new CliError(
      'usage',
      `--volume ${ours}: this path is on this machine, but the Docker engine is at ${at}`,
      {
        hint: 'give the absolute path of a folder on that host, or the name of a volume',
      },
    )
  }
  const { yaml, ...rest } = node
  if (yaml === undefined) return node
  const content = await readFile(yaml)
  return { ...rest, files: [{ name: 'serfnode.yml', content, mode: 0o644 }] }
}
