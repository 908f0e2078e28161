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
  /** Build those that are there, too. */
  build?: boolean
  /** In place of what the file says. */
  pull?: string
}

type Working = { docker: Docker; progress: Progress; context: CommandContext }

type Platform = { platform: string | undefined }

const factsOf = (image: ImageInspect, isBuilt: boolean): ServiceImageInfo => ({
  id: image.Id,
  mark: imageFingerprint(image),
  arch: image.Architecture,
  ...(!isBuilt && image.RepoDigests[0] !== undefined && { digest: image.RepoDigests[0] }),
  volumes: Object.keys(image.Config.Volumes),
  ports: Object.keys(image.Config.ExposedPorts),
})

/** The image of this name on another host, which has built or pulled it before. */
const findElsewhere = async (
  ref: string,
  engines: Promise<Docker[]>,
): Promise<ImageInspect | undefined> => {
  const found = await Promise.all(
    (await engines).map((one) => one.inspectImage(ref).catch(() => undefined)),
  )
  return found
    .filter((one) => one !== undefined)
    .sort((a, b) => Date.parse(b.Created) - Date.parse(a.Created))[0]
}

/** The images of these services, which are pulled or built where that is needed, by service. */
export const prepareProjectImages = async (
  project: ComposeProject,
  names: readonly string[],
  options: ProjectImageOptions,
  working: Working,
): Promise<Map<string, ServiceImageInfo>> => {
  const found = new Map<string, ServiceImageInfo>()
  let engines: Promise<Docker[]> | undefined
  // A node that is just being replaced knows no others.
  const others = () =>
    (engines ??= findHost(working.context)
      .then(connectOtherEngines)
      .catch(() => []))
  for (const name of names) {
    const service = project.services[name]
    const ref = asString(getPath(service, 'image')) || `${project.name}-${name}`
    const build = getPath(service, 'build')
    const platform = asString(getPath(service, 'platform')) || undefined
    const policy = options.pull ?? asString(getPath(service, 'pull_policy'))
    const there = (await working.docker.inspectImage(ref)) ?? (await findElsewhere(ref, others()))
    if (build !== undefined && (options.build || policy === 'build' || !there)) {
      await buildOne(ref, build, { ...working, platform })
    } else if (build === undefined && (policy === 'always' || !there)) {
      if (policy === 'never') {
        throw new CliError('failed', `${name}: image ${ref} is not here, and pull is "never"`, {
          hint: 'get it with docker build or docker pull',
        })
      }
      await pullOne(name, ref, there !== undefined, { ...working, platform })
    }
    const image = (await working.docker.inspectImage(ref)) ?? there
    if (!image) throw new CliError('failed', `${name}: image ${ref} is not here any more`)
    found.set(name, factsOf(image, build !== undefined))
  }
  return found
}

const pullOne = async (
  name: string,
  ref: string,
  isThere: boolean,
  { docker, progress, platform, context: { err, signal } }: Working & Platform,
): Promise<void> => {
  progress.update(`${name}: pulling ${ref}`)
  const onProgress = ({ id, status }: { id?: string; status?: string }): void => {
    if (progress.rewrites) progress.update([`${name}:`, id, status].filter(Boolean).join(' '))
  }
  await docker
    .pullImage(ref, { onProgress, signal, ...(platform && { platform }) })
    .catch((cause: unknown) => {
      signal.throwIfAborted()
      if (!isThere) throw new CliError('failed', `${name}: pull ${ref}`, { cause })
      progress.done()
      warn(err, `${name}: could not pull ${ref}; the one here is used`)
    })
}

const buildOne = async (
  ref: string,
  build: Parameters<typeof getPath>[0],
  { docker, context, platform }: Working & Platform,
): Promise<void> => {
  const at = (key: string) => getPath(build, key)
  const dir = asString(at('context'))
  if (/^(?:git@|https?:|git:|ssh:)/.test(dir)) {
    throw new CliError('usage', `build ${ref}: the context ${dir} is not on this machine`, {
      hint: 'clone it, and name the folder',
    })
  }
  const inline = at('dockerfile_inline')
  const file = asString(at('dockerfile')) || 'Dockerfile'
  const text = inline === undefined ? await readFileIfExists(resolve(dir, file)) : asString(inline)
  if (text === undefined)
    throw new CliError('usage', `build ${ref}: ${resolve(dir, file)} is not there`)
  const isInside = inline === undefined && !file.startsWith('..') && !file.startsWith('/')
  const name = isInside ? file : '.serfnode.Dockerfile'
  const strings = (key: string): Record<string, string> =>
    Object.fromEntries(asEntries(at(key)).map(([one, value]) => [one, asString(value)]))
  const show = createBuildOutput(context.err)
  const options = {
    tag: ref,
    dockerfile: name,
    buildArgs: strings('args'),
    labels: strings('labels'),
    buildkit: findBuildkitFeatures(text).length > 0,
    ...(platform && { platform }),
    ...(at('target') !== undefined && { target: asString(at('target')) }),
    ...(at('network') !== undefined && { network: asString(at('network')) }),
    ...(at('no_cache') === true && { noCache: true }),
    ...(at('pull') === true && { pull: true }),
    extraHosts: asList(at('extra_hosts')).map((one) => asString(one).replace('=', ':')),
    cacheFrom: asList(at('cache_from')).map(asString),
  }
  const tar = () =>
    packBuildContext({
      dir,
      always: isInside ? [file] : [],
      replaced: isInside ? {} : { [name]: text },
    })
  try {
    await buildImage(docker, tar, options, { onProgress: show.line, signal: context.signal })
    for (const tag of asList(at('tags'))) await docker.tagImage(ref, asString(tag))
  } catch (error) {
    throw explainBuildFailure(error, { tag: ref, dockerfile: text, step: show.step() })
  } finally {
    show.done()
  }
}
