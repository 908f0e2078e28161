import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import type { Docker } from '../../drivers/docker/client.ts'
import { type EngineFeatures, readEngineFeatures } from '../../drivers/docker/engine-features.ts'
import { CommandError } from '../../lib/command-error.ts'
import { stableHash } from '../../lib/hash.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { recordWork } from '../../lib/terminal/resource-change.ts'
import { warn, warnInLines } from '../../lib/terminal/screen.ts'
import { type LoadedProject, variablesFor } from '../../spec/compose/load/open-project.ts'
import type { ComposeBuild, ComposeFileReference, StringMap } from '../../spec/compose/model.ts'
import { buildImage } from '../base-image/build-image.ts'
import { explainBuildFailure } from '../build/build-failure.ts'
import { createBuildOutput } from '../build/build-output.ts'
import { findBaseImages } from '../build/dockerfile.ts'
import type { OperationContext } from '../context.ts'
import { applyBuildFlags, type BuildFlags } from './build-flags.ts'
import { type BuildPlan, planBuild } from './build-plan.ts'
import { type BuildSource, readBuildSource } from './build-source.ts'
import { readProxies } from './client-config.ts'
import { pullImage } from './pull-image.ts'
import {
  contextServices,
  findService,
  imageName,
  orderBuilds,
  servicePlatform,
} from './service-images.ts'
import { withSshAgents } from './ssh-agents.ts'

type BuildDeps = { docker: Docker; context: OperationContext }

type PreparedBuild = BuildPlan & { service: string; build: ComposeBuild; source: BuildSource }

type SharedInputs = {
  flags: BuildFlags
  engine: EngineFeatures
  isRemote: boolean
  proxies: StringMap
}

const SSH_CONTEXT = /^(?:ssh:\/\/|[\w.-]+@[\w.-]+:)/

/** BuildKit's limit. */
const MAX_SECRET_BYTES = 500 * 1024

const prepareBuild = async (
  project: LoadedProject,
  service: string,
  { flags, engine, isRemote, proxies }: SharedInputs,
  { err }: OperationContext,
): Promise<PreparedBuild> => {
  const { variables } = project.source
  const settings = { service, platform: servicePlatform(project, service), variables, proxies }
  const build = applyBuildFlags(findService(project, service).build!, flags, settings)
  const imageOf = (name: string): string => imageName(project, name)
  const source = await readBuildSource(build, { service, imageOf })
  const { options, warnings } = planBuild({
    service,
    tag: imageOf(service),
    build,
    source,
    engine,
    isRemote,
    builderSetting: variables['DOCKER_BUILDKIT'],
    memory: flags.memory,
  })
  const secrets = await readBuildSecrets(project, build.secrets ?? [], {
    service,
    warn: (text) => warnInLines(err, text),
  })
  const { dockerfileName: dockerfile, folders } = source
  // Another Dockerfile or target reads other files, and BuildKit drops those that a build does not read.
  const foldersKey = stableHash([
    hostname(),
    build.context,
    build.dockerfile_inline === undefined ? build.dockerfile : service,
    build.target,
  ])
  const resources = { dockerfile, folders, foldersKey, secrets }
  return { service, build, source, warnings, options: { ...options, ...resources } }
}

/**
 * With `pull`, BuildKit would also look for the image of a `service:` context in a registry. Such a
 * build therefore gets its base images pulled beforehand.
 */
const pullBaseImages = async (
  { service, source, options }: PreparedBuild,
  { docker, context: { err, signal } }: BuildDeps,
): Promise<void> => {
  const text = source.dockerfile ?? ''
  const stages = [...text.matchAll(/^\s*FROM\s.*\sAS\s+(\S+)/gim)].map(([, name]) => name)
  const others = ['scratch', ...stages, ...Object.keys(source.contexts)]
  const platform = options.platform?.includes(',') ? undefined : options.platform
  for (const ref of findBaseImages(text)) {
    if (others.includes(ref.replace(/:latest$/, ''))) continue
    if (ref.includes('$')) {
      warn(
        err,
        `${service}: a build with a service: context cannot refresh ${ref}; use docker pull`,
      )
      continue
    }
    const use = { service, ref, platform, policy: { type: 'always' }, isNamed: true } as const
    await pullImage(docker, use, { progress: undefined, err, signal })
  }
}

/** A Git context over ssh uses the user's agent, even if the file does not mention it. */
const sshEntries = (build: ComposeBuild, env: NodeJS.ProcessEnv): string[] => {
  const contexts = [build.context, ...Object.values(build.additional_contexts ?? {})]
  const isImplied = env['SSH_AUTH_SOCK'] && contexts.some((context) => SSH_CONTEXT.test(context))
  return [...(isImplied ? ['default'] : []), ...(build.ssh ?? [])]
}

const runBuild = async (
  prepared: PreparedBuild,
  quiet: boolean,
  deps: BuildDeps,
): Promise<void> => {
  const { service, build, source, options } = prepared
  const { docker, context } = deps
  const { env, err, signal } = context
  const usesServices = contextServices(build).length > 0
  if (options.pull && usesServices) await pullBaseImages(prepared, deps)
  const output = createBuildOutput(err)
  const control = { onProgress: quiet ? () => {} : output.line, signal }
  const pull = options.pull === true && !usesServices
  try {
    await withSshAgents(sshEntries(build, env), { service, env }, (sshAgents) =>
      buildImage(docker, source.tar, { ...options, pull, sshAgents }, control),
    )
    for (const tag of build.tags ?? []) await docker.tagImage(options.tag, tag)
  } catch (error) {
    const failed = { tag: options.tag, dockerfile: source.dockerfile ?? '', step: output.step() }
    throw explainBuildFailure(error, { ...failed, mayChooseBase: false })
  } finally {
    output.done()
  }
}

/**
 * Builds the images of these services, and first those of the services that they use as contexts.
 * Nothing is built if one of them is refused. Resolves to the names of the services built.
 */
export const buildServices = async (
  project: LoadedProject,
  names: readonly string[],
  flags: BuildFlags,
  deps: BuildDeps,
): Promise<string[]> => {
  const services = orderBuilds(project, names)
  if (services.length === 0) return []
  const { docker, context } = deps
  const [engine, proxies] = await Promise.all([readEngineFeatures(docker), readProxies(context)])
  const inputs = { flags, engine, isRemote: docker.isRemote(), proxies }
  // Services that share an image usually share its `build` too, which then runs once.
  const builds = new Map<string, PreparedBuild>()
  for (const service of services) {
    const prepared = await prepareBuild(project, service, inputs, context)
    const key = stableHash([prepared.options.tag, prepared.build])
    if (!builds.has(key)) builds.set(key, prepared)
  }
  const quiet = Boolean(flags.quiet || context.err.hidesProgress)
  const progress = createProgress(context.err)
  for (const prepared of builds.values()) {
    for (const warning of prepared.warnings) warnInLines(context.err, warning)
    if (!quiet) progress.update(`${prepared.service}: building ${prepared.options.tag}`)
    progress.done()
    const change = { kind: 'Image', name: prepared.options.tag, action: 'build' } as const
    await recordWork(context.err, change, () => runBuild(prepared, quiet, deps))
  }
  return services
}

const readSecret = async (
  project: LoadedProject,
  name: string,
  { label, warn }: { label: string; warn(text: string): void },
): Promise<Buffer> => {
  const { file, environment } = project.secrets?.[name] ?? {}
  if (environment !== undefined) {
    const value = variablesFor(project, `secrets.${name}`)[environment]
    if (value === undefined)
      warn(`${label}: the variable ${environment} is not set, so the secret is empty`)
    return Buffer.from(value ?? '')
  }
  if (file === undefined) {
    throw new CommandError('configuration', `${label}: a build cannot read this secret`, {
      hint: `give the top-level secrets.${name} a file or an environment`,
    })
  }
  return readFile(file).catch((error: NodeJS.ErrnoException) => {
    throw new CommandError('usage', `${label}: read ${file}: ${error.code}`)
  })
}

/** The content of `build.secrets`, by the id that `RUN --mount=type=secret` uses. */
const readBuildSecrets = async (
  project: LoadedProject,
  references: readonly ComposeFileReference[],
  { service, warn }: { service: string; warn(text: string): void },
): Promise<Map<string, Buffer>> => {
  const secrets = new Map<string, Buffer>()
  for (const { source, target = source, uid, gid, mode } of references) {
    const label = `${service}: build.secrets.${source}`
    if (uid ?? gid ?? mode)
      warn(`${label}: uid, gid and mode have no effect; set them in RUN --mount=type=secret`)
    const content = await readSecret(project, source, { label, warn })
    if (content.length > MAX_SECRET_BYTES) {
      throw new CommandError('usage', `${label}: it is larger than 500 KiB`, {
        hint: 'put it into an additional context, and use RUN --mount=from=NAME',
      })
    }
    secrets.set(target, content)
  }
  return secrets
}
