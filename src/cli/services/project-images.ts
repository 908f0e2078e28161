import { resolve } from 'node:path'
import type { Project } from '../../compose/project.ts'
import type { ImageFacts } from '../../compose/service-spec.ts'
import { below, entriesOf, itemsOf, textOf } from '../../compose/tree.ts'
import type { Docker, ImageInspect } from '../../docker/client.ts'
import { imageMark } from '../../docker/image-mark.ts'
import { readIfThere } from '../../lib/files.ts'
import { buildFailure } from '../build/build-failure.ts'
import { buildContext } from '../build/context.ts'
import { needsBuildkit } from '../build/needs-buildkit.ts'
import { showBuild } from '../build/show-build.ts'
import { CliError } from '../cli-error.ts'
import type { Context } from '../command.ts'
import { buildImage } from '../image/build-image.ts'
import type { Progress } from '../progress.ts'
import { warn } from '../warn.ts'
import { otherEngines } from './engines.ts'
import { findHost } from './host-node.ts'

export type ImageOptions = {
  /** Build those that are there, too. */
  build?: boolean
  /** In place of what the file says. */
  pull?: string
}

type Working = { docker: Docker; progress: Progress; context: Context }

type Platform = { platform: string | undefined }

const factsOf = (image: ImageInspect, isBuilt: boolean): ImageFacts => ({
  id: image.Id,
  mark: imageMark(image),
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
export const projectImages = async (
  project: Project,
  names: readonly string[],
  options: ImageOptions,
  working: Working,
): Promise<Map<string, ImageFacts>> => {
  const found = new Map<string, ImageFacts>()
  let engines: Promise<Docker[]> | undefined
  // A node that is just being replaced knows no others.
  const others = () =>
    (engines ??= findHost(working.context)
      .then(otherEngines)
      .catch(() => []))
  for (const name of names) {
    const service = project.services[name]
    const ref = textOf(below(service, 'image')) || `${project.name}-${name}`
    const build = below(service, 'build')
    const platform = textOf(below(service, 'platform')) || undefined
    const policy = options.pull ?? textOf(below(service, 'pull_policy'))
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
  progress.say(`${name}: pulling ${ref}`)
  const onProgress = ({ id, status }: { id?: string; status?: string }): void => {
    if (progress.rewrites) progress.say([`${name}:`, id, status].filter(Boolean).join(' '))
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
  build: Parameters<typeof below>[0],
  { docker, context, platform }: Working & Platform,
): Promise<void> => {
  const at = (key: string) => below(build, key)
  const dir = textOf(at('context'))
  if (/^(?:git@|https?:|git:|ssh:)/.test(dir)) {
    throw new CliError('usage', `build ${ref}: the context ${dir} is not on this machine`, {
      hint: 'clone it, and name the folder',
    })
  }
  const inline = at('dockerfile_inline')
  const file = textOf(at('dockerfile')) || 'Dockerfile'
  const text = inline === undefined ? await readIfThere(resolve(dir, file)) : textOf(inline)
  if (text === undefined)
    throw new CliError('usage', `build ${ref}: ${resolve(dir, file)} is not there`)
  const isInside = inline === undefined && !file.startsWith('..') && !file.startsWith('/')
  const name = isInside ? file : '.serfnode.Dockerfile'
  const strings = (key: string): Record<string, string> =>
    Object.fromEntries(entriesOf(at(key)).map(([one, value]) => [one, textOf(value)]))
  const show = showBuild(context.err)
  const options = {
    tag: ref,
    dockerfile: name,
    buildArgs: strings('args'),
    labels: strings('labels'),
    buildkit: needsBuildkit(text).length > 0,
    ...(platform && { platform }),
    ...(at('target') !== undefined && { target: textOf(at('target')) }),
    ...(at('network') !== undefined && { network: textOf(at('network')) }),
    ...(at('no_cache') === true && { noCache: true }),
    ...(at('pull') === true && { pull: true }),
    extraHosts: itemsOf(at('extra_hosts')).map((one) => textOf(one).replace('=', ':')),
    cacheFrom: itemsOf(at('cache_from')).map(textOf),
  }
  const tar = () =>
    buildContext({
      dir,
      always: isInside ? [file] : [],
      replaced: isInside ? {} : { [name]: text },
    })
  try {
    await buildImage(docker, tar, options, { onProgress: show.line, signal: context.signal })
    for (const tag of itemsOf(at('tags'))) await docker.tagImage(ref, textOf(tag))
  } catch (error) {
    throw buildFailure(error, { tag: ref, dockerfile: text, step: show.step() })
  } finally {
    show.done()
  }
}
