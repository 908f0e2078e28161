import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Docker } from '../../drivers/docker/client.ts'
import { VERSION } from '../../lib/version.ts'
import { LABEL } from '../../runtime/labels.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { findInstalledFile } from '../installed-files.ts'
import { createProgress, type Progress } from '../output/progress.ts'
import { buildBaseImage } from './build-base-image.ts'
import { type Arch, fetchNodeRuntime } from './node-runtime.ts'

/** The image that nodes are built on. */
export const SERFNODE_IMAGE = 'serfnode'

/** Debian's own, and the one that this project's scripts make where there is no registry. */
const BASES = ['debian:trixie-slim', 'serfnode-base:trixie']

const ARCHS: Record<string, Arch> = { amd64: 'x64', arm64: 'arm64' }

export const isSerfnodeImage = (name: string): boolean =>
  name === SERFNODE_IMAGE || name === `${SERFNODE_IMAGE}:latest`

type Making = Pick<CommandContext, 'env' | 'err' | 'signal'>

/**
 * Makes the image `serfnode` from what this installation holds, if the engine has none. In the image
 * itself there is nothing to make it from: then nothing happens.
 */
export const ensureSerfnodeImage = async (
  docker: Docker,
  { env, err, signal }: Making,
  wanted: 'any' | 'of this version' = 'any',
): Promise<void> => {
  const dockerfile = findInstalledFile('image/Dockerfile')
  if (dockerfile === undefined) return
  const found = await docker.inspectImage(SERFNODE_IMAGE)
  const version = found?.Config.Labels[LABEL.image] ?? ''
  // An older command on another laptop must not take a host back.
  const isOlder = () =>
    version !== VERSION && version.localeCompare(VERSION, 'en', { numeric: true }) < 0
  if (found && (wanted === 'any' || !isOlder())) return
  const name = found ? `${SERFNODE_IMAGE} of version ${VERSION}` : SERFNODE_IMAGE
  err.line(`This engine has no image ${name} yet. It is made once, which takes a minute or two.`)
  const progress = createProgress(err)
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-image-'))
  try {
    const root = dirname(dirname(dockerfile))
    const arch = await archOf(docker)
    const base = await findBase(docker, env['SERFNODE_BASE'], { progress, signal })
    const control = { note: progress.update, signal }
    const node = await fetchNodeRuntime({ root, folder, arch }, control)
    await buildBaseImage(docker, { name: SERFNODE_IMAGE, root, base, arch, node }, control)
    progress.update(`image ${SERFNODE_IMAGE} is made`)
  } finally {
    progress.done()
    await rm(folder, { recursive: true, force: true })
  }
}

const archOf = async (docker: Docker): Promise<Arch> => {
  const { Arch } = await docker.version()
  const arch = ARCHS[Arch]
  if (arch) return arch
  throw new CliError('failed', `make the image ${SERFNODE_IMAGE}: this engine runs on ${Arch}`, {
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
  progress.update(`pulling ${name}`)
  await docker.pullImage(name, { signal }).catch((cause: unknown) => {
    signal.throwIfAborted()
    throw new CliError('failed', `make the image ${SERFNODE_IMAGE}`, {
      cause,
      hint: 'it needs a Debian 13 to build on: load one with docker load, and give its name in SERFNODE_BASE',
    })
  })
  return name
}
