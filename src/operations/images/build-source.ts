// Reads the Dockerfile and the contexts of a service's `build`, in the form that each builder takes.
import { stat } from 'node:fs/promises'
import { relative, resolve } from 'node:path'
import type { SharedFolder } from '../../drivers/docker/buildkit/file-sync.ts'
import { CommandError } from '../../lib/command-error.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { stableHash } from '../../lib/hash.ts'
import { recipeOf } from '../../spec/compose/load/load-context.ts'
import type { ComposeBuild } from '../../spec/compose/model.ts'
import { type BuildContextOptions, packBuildContext } from '../build/build-context.ts'
import {
  IGNORE_FILE,
  readIgnoreRules,
  shareDockerfile,
  shareFolder,
} from '../build/context-folder.ts'
import { SERVICE_CONTEXT_PREFIX } from './service-images.ts'

export type BuildSource = {
  /** Its text; undefined if it is part of a remote context. */
  dockerfile: string | undefined
  /** Its name in `tar` and in `folders`. */
  dockerfileName: string
  /** Whether a `Dockerfile.dockerignore` replaces the context's `.dockerignore`. */
  hasOwnIgnoreFile: boolean
  /** The additional contexts by name, in BuildKit's notation. */
  contexts: Record<string, string>
  /** For BuildKit. */
  folders: Record<string, SharedFolder>
  /** For the classic builder. Nothing is read until the result is. */
  tar(): AsyncIterable<unknown>
}

type SourceOwner = { service: string; imageOf(service: string): string }

/** The name under which a Dockerfile from outside the context is sent. */
const ADDED_DOCKERFILE = '.serfnode.Dockerfile'

export const isRemoteContext = (context: string): boolean =>
  /^(?:(?:https?|git|ssh):\/\/|[\w.-]+@[\w.-]+:|github\.com\/)/.test(context)

const requireFolder = async (dir: string, label: string): Promise<void> => {
  if ((await stat(dir).catch(() => undefined))?.isDirectory()) return
  const [, scheme] = /^([\w-]+):\/\//.exec(dir) ?? []
  throw new CommandError(
    'usage',
    scheme ? `${label}: ${scheme}:// is not supported` : `${label}: ${dir} is not a folder`,
    {
      hint: 'name a folder, a Git repository or a URL; an additional context may also be docker-image://IMAGE or service:NAME',
    },
  )
}

/** BuildKit looks a context up by the shortest form of an image's name. */
const toContextName = (name: string): string =>
  name.replace(/^docker\.io\/(library\/)?/, '').replace(/:latest$/, '')

const readAdditionalContexts = async (
  build: ComposeBuild,
  { service, imageOf }: SourceOwner,
): Promise<Pick<BuildSource, 'contexts' | 'folders'>> => {
  const contexts: BuildSource['contexts'] = {}
  const folders: BuildSource['folders'] = {}
  const toAddress = async (name: string, context: string): Promise<string> => {
    if (context.startsWith(SERVICE_CONTEXT_PREFIX))
      return `docker-image://${imageOf(context.slice(SERVICE_CONTEXT_PREFIX.length))}`
    if (context.startsWith('docker-image://') || isRemoteContext(context)) return context
    await requireFolder(context, `${service}: build.additional_contexts.${name}`)
    const folder = `folder-${stableHash(context)}`
    folders[folder] = shareFolder(context, await readIgnoreRules(context))
    return `local:${folder}`
  }
  for (const [name, context] of Object.entries(build.additional_contexts ?? {}))
    contexts[toContextName(name)] = await toAddress(name, context)
  return { contexts, folders }
}

/** The classic builder removes the Dockerfile and .dockerignore from the context if that lists them. */
const addedDockerfile = async (dir: string, text: string): Promise<Record<string, string>> => {
  const rules = (await readFileIfExists(resolve(dir, IGNORE_FILE))) ?? IGNORE_FILE
  return { [ADDED_DOCKERFILE]: text, [IGNORE_FILE]: `${rules}\n${ADDED_DOCKERFILE}\n` }
}

const readLocalContext = async (
  { context: dir, dockerfile: file = 'Dockerfile', dockerfile_inline: inline }: ComposeBuild,
  service: string,
): Promise<Omit<BuildSource, 'contexts'>> => {
  await requireFolder(dir, `${service}: build.context`)
  const recipe = recipeOf(file)
  if (recipe) return (await import('./recipe-source.ts')).readRecipeSource(recipe, dir)
  const path = resolve(dir, file)
  const dockerfile = inline ?? (await readFileIfExists(path))
  if (dockerfile === undefined)
    throw new CommandError('usage', `${service}: build.dockerfile: ${path} does not exist`)
  const ownRules =
    inline === undefined ? await readFileIfExists(`${path}${IGNORE_FILE}`) : undefined
  const rules = ownRules ?? (await readIgnoreRules(dir))
  const isInside = inline === undefined && !relative(dir, path).startsWith('..')
  const name = isInside ? relative(dir, path) : ADDED_DOCKERFILE
  const packing: BuildContextOptions = isInside
    ? { dir, rules, always: [name], replaced: {} }
    : { dir, rules, always: [], replaced: await addedDockerfile(dir, dockerfile) }
  return {
    dockerfile,
    dockerfileName: name,
    hasOwnIgnoreFile: ownRules !== undefined,
    folders: { context: shareFolder(dir, rules), dockerfile: shareDockerfile(name, dockerfile) },
    async *tar() {
      yield* packBuildContext(packing)
    },
  }
}

const describeRemoteContext = ({
  dockerfile: name = 'Dockerfile',
  dockerfile_inline: inline,
}: ComposeBuild): Omit<BuildSource, 'contexts'> => ({
  dockerfile: inline,
  dockerfileName: name,
  hasOwnIgnoreFile: false,
  folders: inline === undefined ? {} : { dockerfile: shareDockerfile(name, inline) },
  async *tar() {},
})

export const readBuildSource = async (
  build: ComposeBuild,
  owner: SourceOwner,
): Promise<BuildSource> => {
  const main = isRemoteContext(build.context)
    ? describeRemoteContext(build)
    : await readLocalContext(build, owner.service)
  const { contexts, folders } = await readAdditionalContexts(build, owner)
  return { ...main, contexts, folders: { ...folders, ...main.folders } }
}
