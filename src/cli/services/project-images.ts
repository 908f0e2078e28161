import { resolve } from 'node:path'
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { asEntries, asList, asString, getPath } from '../../spec/compose/compose-value.ts'
import type { ComposeProject } from '../../spec/compose/project.ts'
import type { ServiceImageInfo } from '../../spec/compose/service-spec.ts'
import { packBuildContext } from '../build/build-context.ts'
import { explainBuildFailure } from '../build/build-failure.ts'
import { createBuildOutput } from '../build/build-output.ts'
import { findBuildkitFeatures } from '../build/needs-buildkit.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { connectOtherEngines } from '../hosts/engines.ts'
import { findHost } from '../hosts/host-node.ts'
import { buildImage } from '../image/build-image.ts'
import type { Progress } from '../output/progress.ts'
import { warn } from '../output/screen.ts'

export type ProjectImageOptions = {
  /** Also build images that already exist. */
  build?: boolean
  noBuild?: boolean
  quietPull?: boolean
  quietBuild?: boolean
  /** Overrides the file's `pull_policy`. */
  pull?: string
}

type ImageDeps = { docker: Docker; progress: Progress; context: CommandContext }

type ImagePlatform = { platform: string | undefined }

const toImageInfo = (image: ImageInspect, isBuilt: boolean): ServiceImageInfo => ({
  id: image.Id,
  mark: imageFingerprint(image),
  arch: image.Architecture,
  ...(!isBuilt && image.RepoDigests[0] !== undefined && { digest: image.RepoDigests[0] }),
  volumes: Object.keys(image.Config.Volumes),
  ports: Object.keys(image.Config.ExposedPorts),
})

/** The newest image of this name on another host, which built or pulled it earlier. */
const findOnOtherHosts = async (
  ref: string,
  engines: Promise<Docker[]>,
): Promise<ImageInspect | undefined> => {
  const images = await Promise.all(
    (await engines).map((engine) => engine.inspectImage(ref).catch(() => undefined)),
  )
  return images
    .filter((image) => image !== undefined)
    .sort((a, b) => Date.parse(b.Created) - Date.parse(a.Created))[0]
}

/** Pulls or builds the images of these services as needed, and returns them by service name. */
export const prepareProjectImages = async (
  project: ComposeProject,
  names: readonly string[],
  options: ProjectImageOptions,
  deps: ImageDeps,
): Promise<Map<string, ServiceImageInfo>> => {
  const images = new Map<string, ServiceImageInfo>()
  let engines: Promise<Docker[]> | undefined
  // A node that is being replaced cannot list the other hosts.
  const otherEngines = () =>
    (engines ??= findHost(deps.context)
      .then(connectOtherEngines)
      .catch(() => []))
  for (const name of names) {
    const service = project.services[name]
    const ref = asString(getPath(service, 'image')) || `${project.name}-${name}`
    const build = getPath(service, 'build')
    const platform = asString(getPath(service, 'platform')) || undefined
    const policy = options.pull ?? asString(getPath(service, 'pull_policy'))
    const existing =
      (await deps.docker.inspectImage(ref)) ?? (await findOnOtherHosts(ref, otherEngines()))
    if (build !== undefined && (options.build || policy === 'build' || !existing)) {
      await buildServiceImage(ref, build, { ...deps, platform })
    } else if (build === undefined && (policy === 'always' || !existing)) {
      if (policy === 'never') {
        throw new CliError('failed', `${name}: image ${ref} is not here, and pull is "never"`, {
          hint: 'get it with docker build or docker pull',
        })
      }
      await pullServiceImage(name, ref, existing !== undefined, { ...deps, platform })
    }
    const image = (await deps.docker.inspectImage(ref)) ?? existing
    if (!image) throw new CliError('failed', `${name}: image ${ref} is not here any more`)
    images.set(name, toImageInfo(image, build !== undefined))
  }
  return images
}

const pullServiceImage = async (
  name: string,
  ref: string,
  exists: boolean,
  { docker, progress, platform, context: { err, signal } }: ImageDeps & ImagePlatform,
): Promise<void> => {
  progress.update(`${name}: pulling ${ref}`)
  const onProgress = ({ id, status }: { id?: string; status?: string }): void => {
    if (progress.rewrites) progress.update([`${name}:`, id, status].filter(Boolean).join(' '))
  }
  await docker
    .pullImage(ref, { onProgress, signal, ...(platform && { platform }) })
    .catch((cause: unknown) => {
      signal.throwIfAborted()
      if (!exists) throw new CliError('failed', `${name}: pull ${ref}`, { cause })
      progress.done()
      warn(err, `${name}: could not pull ${ref}; using the existing image`)
    })
}

const buildServiceImage = async (
  ref: string,
  build: Parameters<typeof getPath>[0],
  { docker, context, platform }: ImageDeps & ImagePlatform,
): Promise<void> => {
  const setting = (key: string) => getPath(build, key)
  const dir = asString(setting('context'))
  if (/^(?:git@|https?:|git:|ssh:)/.test(dir)) {
    throw new CliError('usage', `build ${ref}: the context ${dir} is not on this machine`, {
      hint: 'clone it, and name the folder',
    })
  }
  const inline = setting('dockerfile_inline')
  const file = asString(setting('dockerfile')) || 'Dockerfile'
  const text = inline === undefined ? await readFileIfExists(resolve(dir, file)) : asString(inline)
  if (text === undefined)
    throw new CliError('usage', `build ${ref}: ${resolve(dir, file)} does not exist`)
  const isInside = inline === undefined && !file.startsWith('..') && !file.startsWith('/')
  const name = isInside ? file : '.serfnode.Dockerfile'
  const strings = (key: string): Record<string, string> =>
    Object.fromEntries(asEntries(setting(key)).map(([name, value]) => [name, asString(value)]))
  const output = createBuildOutput(context.err)
  const options = {
    tag: ref,
    dockerfile: name,
    buildArgs: strings('args'),
    labels: strings('labels'),
    buildkit: findBuildkitFeatures(text).length > 0,
    ...(platform && { platform }),
    ...(setting('target') !== undefined && { target: asString(setting('target')) }),
    ...(setting('network') !== undefined && { network: asString(setting('network')) }),
    ...(setting('no_cache') === true && { noCache: true }),
    ...(setting('pull') === true && { pull: true }),
    extraHosts: asList(setting('extra_hosts')).map((entry) => asString(entry).replace('=', ':')),
    cacheFrom: asList(setting('cache_from')).map(asString),
  }
  const tar = () =>
    packBuildContext({
      dir,
      always: isInside ? [file] : [],
      replaced: isInside ? {} : { [name]: text },
    })
  try {
    await buildImage(docker, tar, options, { onProgress: output.line, signal: context.signal })
    for (const tag of asList(setting('tags'))) await docker.tagImage(ref, asString(tag))
  } catch (error) {
    throw explainBuildFailure(error, { tag: ref, dockerfile: text, step: output.step() })
  } finally {
    output.done()
  }
}
