import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress, type Progress } from '../../lib/terminal/progress.ts'
import { VERSION } from '../../lib/version.ts'
import { isNewerVersion } from '../../spec/versions/version-floor.ts'
import type { OperationContext } from '../context.ts'
import { findInstalledFile } from '../installed-files.ts'
import { buildBaseImage } from './build-base-image.ts'
import {
  type BuildIdentity,
  buildIdentityOf,
  readBuildIdentity,
  supersedesBuild,
} from './build-identity.ts'
import { type Arch, fetchNodeRuntime } from './node-runtime.ts'
import { RENEWED_BASE, renewPackages } from './renew-packages.ts'

/** The image that nodes are built on. */
export const SERFNODE_IMAGE = 'serfnode'

/** The official Debian image, and the one that our scripts build where there is no registry. */
const DEBIAN_IMAGES = ['debian:trixie-slim', 'serfnode-base:trixie']

const NODE_ARCH_BY_DOCKER_ARCH: Record<string, Arch> = { amd64: 'x64', arm64: 'arm64' }

/** `arch` is Docker's name. */
export const isSupportedArch = (arch: string): boolean =>
  Object.hasOwn(NODE_ARCH_BY_DOCKER_ARCH, arch)

export const isSerfnodeImage = (name: string): boolean =>
  name === SERFNODE_IMAGE || name === `${SERFNODE_IMAGE}:latest`

type BuildEnvironment = Pick<OperationContext, 'env' | 'err' | 'signal'>

/**
 * Builds the `serfnode` image from this installation's files if the engine does not have it. With
 * `current-build`, also if it has an older version, or another build of this one. Does
 * nothing inside the image itself, which lacks those files.
 */
export const ensureSerfnodeImage = async (
  docker: Docker,
  context: BuildEnvironment,
  required: 'any-version' | 'current-build' = 'any-version',
): Promise<void> => {
  const [existing, root] = [await docker.inspectImage(SERFNODE_IMAGE), findImageSources()]
  if (
    !root ||
    (existing && required === 'any-version') ||
    !(await isSerfnodeImageOutdated(existing))
  )
    return
  const cause = describeOutdated(existing && buildIdentityOf(existing))
  context.err.line(`${cause} Building it takes a minute or two and happens only once.`)
  await buildSerfnodeImage(docker, root, context)
}

/** Whether this installation would build it again. */
export const isSerfnodeImageOutdated = async (
  existing: ImageInspect | undefined,
): Promise<boolean> => {
  const root = findImageSources()
  const build = existing && buildIdentityOf(existing)
  if (root === undefined || (build && isNewerVersion(build.version, VERSION))) return false
  return !build || supersedesBuild(await readBuildIdentity(root), build)
}

const describeOutdated = (existing: BuildIdentity | undefined): string => {
  if (!existing) return `This engine has no image ${SERFNODE_IMAGE} yet.`
  return existing.version === VERSION
    ? `The image ${SERFNODE_IMAGE} on this engine is from another build of ${VERSION} than this command.`
    : `This engine has no image ${SERFNODE_IMAGE} of version ${VERSION} yet.`
}

/** The root of this installation, if it has the files that the image is built from. */
export const findImageSources = (): string | undefined => {
  const dockerfile = findInstalledFile('image/Dockerfile')
  return dockerfile && dirname(dirname(dockerfile))
}

/** Builds the `serfnode` image on an engine, for the engine's processor. */
export const buildSerfnodeImage = async (
  docker: Docker,
  root: string,
  { env, err, signal }: BuildEnvironment,
  { name = SERFNODE_IMAGE, renewsPackages = false } = {},
): Promise<void> => {
  const progress = createProgress(err)
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-image-'))
  try {
    const arch = await engineArch(docker)
    const found = await findBase(docker, env['SERFNODE_BASE'], { progress, signal, renewsPackages })
    const control = { note: progress.update, signal }
    const node = await fetchNodeRuntime({ root, folder, arch }, control)
    const base = renewsPackages ? await renewPackages(docker, found, control) : found
    await buildBaseImage(docker, { name, root, base, arch, node }, control)
    progress.update(`built the image ${SERFNODE_IMAGE}`)
  } catch (cause) {
    signal.throwIfAborted()
    throw new CommandError('failed', `build the image ${SERFNODE_IMAGE}`, { cause })
  } finally {
    progress.done()
    await rm(folder, { recursive: true, force: true })
  }
}

const engineArch = async (docker: Docker): Promise<Arch> => {
  const { Arch } = await docker.version()
  const arch = NODE_ARCH_BY_DOCKER_ARCH[Arch]
  if (arch) return arch
  throw new CommandError('failed', `this engine runs on ${Arch}`, {
    hint: 'Serfnode runs on amd64 and arm64',
  })
}

/** The first base image that the engine has. If it has none, pulls the first. */
const findBase = async (
  docker: Docker,
  requested: string | undefined,
  {
    progress,
    signal,
    renewsPackages,
  }: { progress: Progress; signal: AbortSignal; renewsPackages: boolean },
): Promise<string> => {
  // Otherwise the next version would get the older packages back, from the build cache.
  if (!requested && !renewsPackages && (await docker.inspectImage(RENEWED_BASE)))
    return RENEWED_BASE
  const names = requested ? [requested] : DEBIAN_IMAGES
  for (const name of names) if ((await docker.inspectImage(name)) !== undefined) return name
  const [name = ''] = names
  progress.update(`pulling ${name}`)
  await docker.pullImage(name, { signal }).catch((cause: unknown) => {
    signal.throwIfAborted()
    throw new CommandError('failed', 'get its base image', {
      cause,
      hint: 'it needs a Debian 13 base image: load one with docker load, and set its name in SERFNODE_BASE',
    })
  })
  return name
}
