// Which images a project uses, for which platform, and which service builds them.

import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ComposeBuild, ComposeMount, ComposeService } from '../../spec/compose/model.ts'
import { type PullPolicy, parsePullPolicy } from './pull-policy.ts'

/** One use of an image by a service. */
export type ImageUse = {
  service: string
  ref: string
  platform: string | undefined
  policy: PullPolicy
  /** False for the name that an image gets if the file gives it none: no registry has that. */
  isNamed: boolean
  /** Only its files are used, so any architecture will do. */
  isMounted?: boolean
}

export type PolicyOverrides = { build?: boolean; pull?: string | undefined }

export const SERVICE_CONTEXT_PREFIX = 'service:'

/** Equal for the uses that one image serves. */
export const imageKey = ({ ref, platform = '' }: ImageUse): string => `${ref} ${platform}`

/** A build may use a service whose profile is off as its context. */
export const findService = (project: LoadedProject, name: string): ComposeService =>
  project.services[name] ?? project.source.inactiveServices[name] ?? {}

export const imageName = (project: LoadedProject, name: string): string =>
  findService(project, name).image ?? `${project.name}-${name}`

export const servicePlatform = (project: LoadedProject, name: string): string | undefined =>
  findService(project, name).platform ??
  (project.source.variables['DOCKER_DEFAULT_PLATFORM'] || undefined)

/** The image of the service's own containers. `--build` beats `--pull`, and that beats the file. */
export const mainImage = (
  project: LoadedProject,
  name: string,
  { build, pull }: PolicyOverrides,
): ImageUse => {
  const service = findService(project, name)
  const ref = imageName(project, name)
  const policy = build && service.build ? 'build' : (pull ?? service.pull_policy)
  const isVoid = policy === 'build' && findBuilders(project, ref).length === 0
  return {
    service: name,
    ref,
    platform: servicePlatform(project, name),
    policy: parsePullPolicy(isVoid ? 'missing' : policy, service.pull_refresh_after),
    isNamed: service.image !== undefined,
  }
}

const auxiliaryImage = (main: ImageUse, ref: string | undefined, policy: PullPolicy): ImageUse[] =>
  ref === undefined || ref === main.ref
    ? []
    : [{ service: main.service, ref, platform: undefined, policy, isNamed: true }]

/** The images of `pre_start` follow the service's policy, but the service does not build them. */
export const hookImages = (project: LoadedProject, main: ImageUse): ImageUse[] =>
  (findService(project, main.service).pre_start ?? []).flatMap(({ image }) =>
    auxiliaryImage(main, image, main.policy.type === 'build' ? { type: 'missing' } : main.policy),
  )

/** The sources of the service's image mounts. */
export const mountedImages = (project: LoadedProject, main: ImageUse): ImageUse[] =>
  (findService(project, main.service).volumes ?? [])
    .filter(({ type }) => type === 'image')
    .flatMap((mount) => auxiliaryImage(main, mountedImageName(project, mount), { type: 'missing' }))
    .map((use) => ({ ...use, isMounted: true }))

/** A mount can name a service instead of the image that the service builds. */
export const mountedImageName = (project: LoadedProject, { source = '' }: ComposeMount): string =>
  findService(project, source).build ? imageName(project, source) : source

/** The services that build the image `ref`. */
export const findBuilders = (project: LoadedProject, ref: string): string[] =>
  Object.keys(project.services).filter(
    (name) => findService(project, name).build && imageName(project, name) === ref,
  )

/** The services that `additional_contexts` names. */
export const contextServices = (build: ComposeBuild | undefined): string[] =>
  Object.values(build?.additional_contexts ?? {})
    .filter((context) => context.startsWith(SERVICE_CONTEXT_PREFIX))
    .map((context) => context.slice(SERVICE_CONTEXT_PREFIX.length))

/** Those of the services that have a `build`, each after the services that it uses as a context. */
export const orderBuilds = (project: LoadedProject, names: readonly string[]): string[] => {
  const ordered = new Set<string>()
  const visit = (name: string, users: readonly string[]): void => {
    const { build } = findService(project, name)
    const refuse = (problem: string): CommandError =>
      new CommandError('configuration', `${users.at(-1)}: build.additional_contexts: ${problem}`, {
        hint: 'name a service that has a build, or an image: docker-image://IMAGE',
      })
    if (users.includes(name))
      throw refuse(`the builds form a cycle: ${[...users, name].join(', ')}`)
    if (!build && users.length > 0) throw refuse(`no service ${name} has a build`)
    if (!build || ordered.has(name)) return
    for (const dependency of contextServices(build)) visit(dependency, [...users, name])
    ordered.add(name)
  }
  for (const name of names) visit(name, [])
  return [...ordered]
}
