// Gets the images that `up`, `create` and `run` need, in Compose's order: first it pulls what the
// pull policies ask for, and then it builds what is still missing.
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { readEngineFeatures } from '../../drivers/docker/engine-features.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import { formatImagePlatform, parsePlatform } from '../../drivers/docker/platform.ts'
import { describeError } from '../../lib/errors.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ServiceImageInfo } from '../../spec/compose/service-spec.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { connectOtherEngines } from '../hosts/engines.ts'
import { findHost } from '../hosts/host-node.ts'
import type { Progress } from '../output/progress.ts'
import { warn } from '../output/screen.ts'
import { buildServices } from './images/build-services.ts'
import { inspectUsableImage, pullImage } from './images/pull-image.ts'
import { isPullDue } from './images/pull-policy.ts'
import {
  findBuilders,
  hookImages,
  type ImageUse,
  imageKey,
  imageName,
  mainImage,
  mountedImages,
} from './images/service-images.ts'

export type ProjectImageOptions = {
  /** True also builds the images that exist, and false is the same as `noBuild`. */
  build?: boolean
  noBuild?: boolean
  /** Overrides the file's `pull_policy`. */
  pull?: string
  quietPull?: boolean
  quietBuild?: boolean
}

type ImageDeps = { docker: Docker; progress: Progress; context: CommandContext }

/** The images at hand, by `imageKey`. */
type FoundImages = Map<string, ImageInspect | undefined>

/** Looks on this engine, and else for the newest on the other hosts, which built or pulled it earlier. */
const findImages = async (uses: readonly ImageUse[], { docker, context }: ImageDeps) => {
  let engines: Promise<Docker[]> | undefined
  const findElsewhere = async (use: ImageUse): Promise<ImageInspect | undefined> => {
    // A node that is being replaced cannot list the other hosts.
    engines ??= findHost(context)
      .then(connectOtherEngines)
      .catch(() => [])
    const images = await Promise.all(
      (await engines).map((engine) => inspectUsableImage(engine, use).catch(() => undefined)),
    )
    return images
      .filter((image) => image !== undefined)
      .sort((a, b) => Date.parse(b.Created) - Date.parse(a.Created))[0]
  }
  const found: FoundImages = new Map()
  for (const use of uses) {
    if (found.has(imageKey(use))) continue
    found.set(imageKey(use), (await inspectUsableImage(docker, use)) ?? (await findElsewhere(use)))
  }
  return found
}

/** The image that a pull or build has just stored. */
const inspectNewImage = async (
  docker: Docker,
  use: ImageUse,
): Promise<ImageInspect | undefined> => {
  const usable = await inspectUsableImage(docker, use)
  // Of several platforms under one name, containerd's store describes only the engine's own.
  if (usable || !(await readEngineFeatures(docker)).hasContainerdStore) return usable
  return docker.inspectImage(use.ref)
}

/** A failed pull ends the command, unless a service can build that image. */
const pullDueImages = async (
  project: LoadedProject,
  uses: readonly ImageUse[],
  found: FoundImages,
  { docker, progress, context: { err, signal }, quiet }: ImageDeps & { quiet: boolean },
): Promise<void> => {
  const due = uses.filter(
    (use) => use.isNamed && isPullDue(use, found.get(imageKey(use)), Date.now()),
  )
  for (const [key, use] of new Map(due.map((use) => [imageKey(use), use]))) {
    try {
      await pullImage(docker, use, { progress: quiet ? undefined : progress, signal })
      found.set(key, await inspectNewImage(docker, use))
    } catch (error) {
      if (signal.aborted || findBuilders(project, use.ref).length === 0) throw error
      progress.done()
      if (found.get(key)) warn(err, `${describeError(error)}; using the existing image`)
    }
  }
}

/** For a missing image that the service does not build itself, that is another service. */
const servicesToBuild = (project: LoadedProject, uses: readonly ImageUse[], found: FoundImages) =>
  uses.flatMap((use) => {
    const builders = findBuilders(project, use.ref)
    const isMissing = !found.get(imageKey(use))
    if (!builders.includes(use.service)) return isMissing ? builders.slice(0, 1) : []
    return isMissing || use.policy.type === 'build' ? [use.service] : []
  })

const missingImageError = async (docker: Docker, use: ImageUse, isBuildable: boolean) => {
  const { service, ref, platform, policy } = use
  const other = await docker.inspectImage(ref)
  if (other && platform) {
    const message = `${service}: image ${ref} is for ${formatImagePlatform(other)}, not ${platform}`
    return new CliError('failed', message, {
      hint: "get one for that platform, or change the service's platform or DOCKER_DEFAULT_PLATFORM",
    })
  }
  const reason = isBuildable ? '--no-build is given' : `pull is "${policy.type}"`
  return new CliError('failed', `${service}: image ${ref} is not here, and ${reason}`, {
    hint: isBuildable
      ? 'build it: serfnode compose build'
      : 'get it with docker build or docker pull',
  })
}

const toImageInfo = (
  image: ImageInspect,
  { platform }: ImageUse,
  isBuildable: boolean,
): ServiceImageInfo => ({
  id: image.Id,
  mark: imageFingerprint(image),
  arch: image.Architecture,
  ...(platform && {
    platform: { name: platform, arch: parsePlatform(platform).arch || image.Architecture },
  }),
  ...(!isBuildable && image.RepoDigests[0] !== undefined && { digest: image.RepoDigests[0] }),
  variables: (image.Config.Env ?? []).map((variable) => variable.replace(/=.*/s, '')),
  volumes: Object.keys(image.Config.Volumes),
  ports: Object.keys(image.Config.ExposedPorts),
})

/** Pulls or builds the images of these services as needed, and returns them by service name. */
export const prepareProjectImages = async (
  project: LoadedProject,
  names: readonly string[],
  options: ProjectImageOptions,
  deps: ImageDeps,
): Promise<Map<string, ServiceImageInfo>> => {
  if (options.build && options.noBuild)
    throw new CliError('usage', '--build and --no-build exclude each other')
  const { docker, progress } = deps
  const mains = names.map((name) => mainImage(project, name, options))
  const uses = mains.flatMap((main) => [
    main,
    ...hookImages(project, main),
    ...mountedImages(project, main),
  ])
  const found = await findImages(uses, deps)
  await pullDueImages(project, uses, found, { ...deps, quiet: options.quietPull === true })

  const mayBuild = options.build !== false && !options.noBuild
  const toBuild = mayBuild ? servicesToBuild(project, uses, found) : []
  if (toBuild.length > 0) progress.done()
  const built = await buildServices(project, toBuild, { quiet: options.quietBuild === true }, deps)
  const builtRefs = built.map((name) => imageName(project, name))
  for (const use of uses.filter(({ ref }) => builtRefs.includes(ref)))
    found.set(imageKey(use), await inspectNewImage(docker, use))

  const images = new Map<string, ServiceImageInfo>()
  for (const use of uses) {
    const image = found.get(imageKey(use))
    const isBuildable = findBuilders(project, use.ref).length > 0
    if (!image) throw await missingImageError(docker, use, isBuildable)
    if (mains.includes(use)) images.set(use.service, toImageInfo(image, use, isBuildable))
  }
  return images
}
