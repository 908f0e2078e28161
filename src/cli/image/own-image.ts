import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { LABEL } from '../../children/labels.ts'
import type { Docker } from '../../docker/client.ts'
import { VERSION } from '../../lib/version.ts'
import { CliError } from '../cli-error.ts'
import type { Context } from '../command.ts'
import { ownFile } from '../own-files.ts'
import { createProgress, type Progress } from '../progress.ts'
import { makeImage } from './make-image.ts'
import { type Arch, fetchNodeRuntime } from './node-runtime.ts'

/** The image that nodes are built on. */
export const OWN_IMAGE = 'serfnode'

/** Debian's own, and the one that this project's scripts make where there is no registry. */
const BASES = ['debian:trixie-slim', 'serfnode-base:trixie']

const ARCHS: Record<string, Arch> = { amd64: 'x64', arm64: 'arm64' }

export const isOwnImage = (name: string): boolean =>
  name === OWN_IMAGE || name === `${OWN_IMAGE}:latest`

type Making = Pick<Context, 'env' | 'err' | 'signal'>

/**
 * Makes the image `serfnode` from what this installation holds, if the engine has none. In the image
 * itself there is nothing to make it from: then nothing happens.
 */
export const ensureOwnImage = async (
  docker: Docker,
  { env, err, signal }: Making,
  wanted: 'any' | 'of this version' = 'any',
): Promise<void> => {
  const dockerfile = ownFile('image/Dockerfile')
  if (dockerfile === undefined) return
  const found = await docker.inspectImage(OWN_IMAGE)
  const version = found?.Config.Labels[LABEL.image] ?? ''
  // An older command on another laptop must not take a host back.
  const isOlder = () =>
    version !== VERSION && version.localeCompare(VERSION, 'en', { numeric: true }) < 0
  if (found && (wanted === 'any' || !isOlder())) return
  const name = found ? `${OWN_IMAGE} of version ${VERSION}` : OWN_IMAGE
  err.line(`This engine has no image ${name} yet. It is made once, which takes a minute or two.`)
  const progress = createProgress(err)
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-image-'))
  try {
    const root = dirname(dirname(dockerfile))
    const arch = await archOf(docker)
    const base = await findBase(docker, env['SERFNODE_BASE'], { progress, signal })
    const control = { note: progress.say, signal }
    const node = await fetchNodeRuntime({ root, folder, arch }, control)
    await makeImage(docker, { name: OWN_IMAGE, root, base, arch, node }, control)
    progress.say(`image ${OWN_IMAGE} is made`)
  } finally {
    progress.done()
    await rm(folder, { recursive: true, force: true })
  }
}

const archOf = async (docker: Docker): Promise<Arch> => {
  const { Arch } = await docker.version()
  const arch = ARCHS[Arch]
  if (arch) return arch
  throw new CliError('failed', `make the image ${OWN_IMAGE}: this engine runs on ${Arch}`, {
    hint: 'Serfnode runs on amd64 and arm64',
  })
}

/** The first of the bases that the engine has; else the first one is pulled. */
const findBase = async (
  docker: Docker,
  wanted: string | undefined,
  { progress, signal }: { progress: Progress; signal: AbortSignal },
): Promise<string> => {
  const names = wanted ? [wanted] : BASES
  for (const name of names) if ((await docker.inspectImage(name)) !== undefined) return name
  const [name = ''] = names
  progress.say(`pulling ${name}`)
  await docker.pullImage(name, { signal }).catch((cause: unknown) => {
    signal.throwIfAborted()
    throw new CliError('failed', `make the image ${OWN_IMAGE}`, {
      cause,
      hint: 'it needs a Debian 13 to build on: load one with docker load, and give its name in SERFNODE_BASE',
    })
  })
  return name
}
