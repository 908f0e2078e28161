import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { listFiles } from '../../src/lib/files.ts'
import { INPUTS_LABEL } from '../../src/operations/base-image/build-base-image.ts'
import { type DockerCli, imageId, imageLabel } from './docker.ts'
import type { Steps } from './steps.ts'

type ImageBuild = {
  name: string
  /** The folder with the Dockerfile. All of it goes into the build and into the hash. */
  context: string
  /** Other inputs of the image, such as the ids of the images that it is built from. */
  extraInputs: string[]
  args?: Record<string, string>
  labels?: Record<string, string>
}

/** A hash of all inputs of an image. */
const hashInputs = async (build: ImageBuild): Promise<string> => {
  const { context, extraInputs, args, labels } = build
  const hash = createHash('sha256').update(
    JSON.stringify([extraInputs, args, ...(labels ? [labels] : [])]),
  )
  for (const name of await listFiles(context)) {
    hash.update(`\n${name}\n`).update(await readFile(join(context, name)))
  }
  return hash.digest('hex').slice(0, 16)
}

/** The lines of Docker's output that are useful as progress. */
const isStep = (line: string) => /^(Step \d|#\d+ \[)/.test(line)

/** Builds the image unless the existing one was built from the same inputs. */
export const ensureBuilt = async (
  build: ImageBuild,
  { docker, steps }: { docker: DockerCli; steps: Steps },
  signal: AbortSignal,
): Promise<void> => {
  const { name, context, args = {}, labels = {} } = build
  const inputs = await hashInputs(build)
  if ((await imageLabel(docker, name, INPUTS_LABEL)) === inputs) {
    steps.print(`ok   image ${name}, unchanged`)
    return
  }
  const previousId = await imageId(docker, name)
  const flags = Object.entries(args).flatMap(([key, value]) => ['--build-arg', `${key}=${value}`])
  for (const [key, value] of Object.entries({ ...labels, [INPUTS_LABEL]: inputs })) {
    flags.push('--label', `${key}=${value}`)
  }
  await steps.step(`image ${name}`, (note) =>
    docker(['build', ...flags, '--tag', name, context], {
      timeoutMs: 900_000,
      signal,
      onLine: (line) => isStep(line) && note(line),
    }),
  )
  await removeReplaced(docker, previousId)
}

// The previous image has lost its tag. It stays if containers still use it.
const removeReplaced = async (docker: DockerCli, id: string | undefined): Promise<void> => {
  if (id === undefined) return
  const format = '{{len .RepoTags}}'
  const tags = await docker(['image', 'inspect', '--format', format, id]).catch(() => '')
  if (tags.trim() === '0') await docker(['rmi', id]).catch(() => undefined)
}
