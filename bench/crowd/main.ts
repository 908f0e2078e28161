import { setPriority } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { run } from '../../scripts/setup/run.ts'
import { describeError } from '../../src/lib/errors.ts'
import { measureCrowd } from './measure.ts'
import { HUB_PRIORITY } from './members.ts'
import { createNetworks } from './network.ts'
import { type CrowdRequest, type CrowdResponse, createSlots } from './protocol.ts'
import { unpackImage } from './unpack-image.ts'

/*
 * Runs many members on this machine, each in its own network and mount namespace, without Docker.
 * This process is PID 1 of its namespaces: when it exits, every member exits too, and none of its
 * mounts or interfaces is ever visible outside.
 */
const respond = (response: CrowdResponse): void => {
  process.stdout.write(`${JSON.stringify(response)}\n`)
}

const main = async ([
  container = '',
  folder = '',
  count = '',
]: readonly string[]): Promise<void> => {
  const lines = createInterface({ input: process.stdin })
  // The benchmark has exited or was killed.
  lines.on('close', () => process.exit(0))
  const slots = createSlots(Number(count))
  setPriority(HUB_PRIORITY)
  // A tmpfs, so that the files disappear with this process.
  await run('mount', ['-t', 'tmpfs', 'tmpfs', folder])
  const image = join(folder, 'image')
  await unpackImage(container, image)
  await createNetworks(slots)
  respond('ready')
  for await (const line of lines) {
    const request: CrowdRequest = JSON.parse(line)
    respond(
      await measureCrowd(request, { image, folder, slots }).catch((error: unknown) => ({
        failed: describeError(error),
      })),
    )
  }
}

await main(process.argv.slice(2))
