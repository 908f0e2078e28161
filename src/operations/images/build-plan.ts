// Turns a service's `build` into options for the engine, and chooses the builder. What the engine
// cannot do is refused here, before anything is built.
import type {
  AdvancedBuildOptions,
  BuildCache,
  ImageBuildOptions,
} from '../../drivers/docker/api/build-options.ts'
import type { EngineFeatures } from '../../drivers/docker/engine-features.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { ComposeBuild } from '../../spec/compose/model.ts'
import { toUlimits } from '../../spec/keys/conversions.ts'
import { findBuildkitFeatures, findSyntaxDirective } from '../build/needs-buildkit.ts'
import { type BuildSource, isRemoteContext } from './build-source.ts'

export type BuildRequest = {
  service: string
  tag: string
  /** With the flags applied, and `platforms` reduced to those that are to be built. */
  build: ComposeBuild
  source: Pick<BuildSource, 'dockerfile' | 'hasOwnIgnoreFile' | 'contexts'>
  engine: EngineFeatures
  /** Whether the context crosses a network on its way to the engine. */
  isRemote: boolean
  /** The value of DOCKER_BUILDKIT. */
  builderSetting: string | undefined
  memory: number | undefined
}

export type BuildPlan = { options: ImageBuildOptions; warnings: string[] }

type Limitation = { key: string; needs: string; hint: string }

const BUILDKIT_NETWORKS = ['default', 'host', 'none']
const UPDATE_DOCKER = 'update Docker on this host'
const USE_CONTAINERD =
  'turn it on in daemon.json (features.containerd-snapshotter), or build with: docker buildx bake'

/** The names whose value is true, or a list or text that is not empty. */
const namesOf = (conditions: Record<string, unknown>): string[] =>
  Object.keys(conditions).filter((name) => {
    const value = conditions[name]
    return Array.isArray(value) ? value.length > 0 : Boolean(value)
  })

/** `IMAGE`, or a list like `type=registry,ref=IMAGE,mode=max`. */
const parseCache = (text: string): BuildCache => {
  if (!text.includes('=')) return { type: 'registry', attributes: { ref: text } }
  const pairs = text.split(',').map((pair) => pair.split(/=(.*)/s, 2).map((part) => part.trim()))
  const { type = '', ...attributes } = Object.fromEntries(pairs)
  return { type, attributes }
}

const canExport = ({ type }: BuildCache, engine: EngineFeatures): boolean =>
  type === 'inline' ? engine.hasBuildkit : type === 'registry' && engine.hasContainerdStore

const toAttestations = (build: ComposeBuild): Record<string, string> =>
  Object.fromEntries(
    (['provenance', 'sbom'] as const).flatMap((kind) => {
      const value = build[kind] ?? 'false'
      return value === 'false' ? [] : [[kind, value === 'true' ? '' : value]]
    }),
  )

const toAdvancedOptions = ({ build, source, engine }: BuildRequest) =>
  ({
    contexts: source.contexts,
    noCacheStages: build.no_cache_filter ?? [],
    entitlements: [
      ...(build.entitlements ?? []),
      ...(build.privileged ? ['security.insecure'] : []),
    ],
    cacheExports: (build.cache_to ?? [])
      .map(parseCache)
      .filter((cache) => canExport(cache, engine)),
    attestations: toAttestations(build),
  }) satisfies AdvancedBuildOptions

/** The keys that only BuildKit's own API can pass on. */
const advancedKeys = (request: BuildRequest): string[] => {
  const { build } = request
  const { contexts, entitlements, cacheExports, attestations } = toAdvancedOptions(request)
  return namesOf({
    additional_contexts: Object.keys(contexts),
    no_cache_filter: build.no_cache_filter,
    [build.privileged ? 'privileged' : 'entitlements']: entitlements,
    cache_to: cacheExports,
    provenance: 'provenance' in attestations,
    sbom: 'sbom' in attestations,
    platforms: (build.platforms ?? []).length > 1,
    dockerfile_inline: build.dockerfile_inline !== undefined && isRemoteContext(build.context),
  })
}

const buildkitKeys = (request: BuildRequest): string[] => [
  ...namesOf({ secrets: request.build.secrets, ssh: request.build.ssh }),
  ...advancedKeys(request),
]

/** What the classic builder of this engine can do and its BuildKit cannot. */
const buildkitLimitations = ({ build, engine }: BuildRequest): Limitation[] => {
  const recentKeys = namesOf({
    shm_size: build.shm_size,
    ulimits: build.ulimits,
    context: isRemoteContext(build.context) && /#.*:./.test(build.context),
  })
  const needs = 'Docker 23 or newer in a build with BuildKit'
  return [
    ...(engine.hasRecentBuildkit ? [] : recentKeys).map((key) => ({
      key,
      needs,
      hint: UPDATE_DOCKER,
    })),
    ...namesOf({ network: !BUILDKIT_NETWORKS.includes(build.network ?? 'default') }).map((key) => ({
      key,
      needs: 'the classic builder, but this build needs BuildKit',
      hint: 'use network: host, or leave it out',
    })),
  ]
}

const needsBuildkit = (request: BuildRequest): boolean =>
  buildkitKeys(request).length > 0 ||
  findBuildkitFeatures(request.source.dockerfile ?? '').length > 0

/**
 * Both builders can do these, but only BuildKit as Compose does: it skips the stages that the target
 * does not use, reads caches from a registry, and builds for another platform.
 */
const prefersBuildkit = ({ build, source, builderSetting }: BuildRequest): boolean =>
  builderSetting
    ? !/^(0|false)$/i.test(builderSetting)
    : Boolean(build.target ?? build.cache_from ?? build.platforms) ||
      source.hasOwnIgnoreFile ||
      isRemoteContext(build.context)

/** To a remote engine, BuildKit sends only the files that have changed; the classic builder sends all. */
const chooseBuilder = (request: BuildRequest): NonNullable<ImageBuildOptions['buildkit']> => {
  const { engine, isRemote, builderSetting, memory } = request
  if (needsBuildkit(request)) return true
  if (buildkitLimitations(request).length > 0 || memory !== undefined) return false
  if (prefersBuildkit(request)) return true
  return isRemote && engine.hasBuildkit && !builderSetting ? 'if-available' : false
}

const findLimitations = (request: BuildRequest): Limitation[] => {
  const { build, source, engine } = request
  const keys = buildkitKeys(request)
  const limit = (names: readonly string[], needs: string, hint: string): Limitation[] =>
    names.map((key) => ({ key, needs, hint }))
  const isolation = namesOf({ isolation: (build.isolation ?? 'default') !== 'default' })
  const windows = limit(isolation, 'Windows containers', 'leave it out')
  if (!engine.hasBuildkit)
    return [...windows, ...limit(keys, 'BuildKit', 'build the image with: podman build')]
  const hasRecentFrontend = engine.hasRecentBuildkit || findSyntaxDirective(source.dockerfile ?? '')
  return [
    ...windows,
    ...limit(
      keys.filter((key) => key === 'additional_contexts' && !hasRecentFrontend),
      'Docker 23 or newer',
      `${UPDATE_DOCKER}, or make this the first line of the Dockerfile: # syntax=docker/dockerfile:1`,
    ),
    ...limit(
      keys.filter((key) => /^(provenance|sbom|platforms)$/.test(key) && !engine.hasContainerdStore),
      "containerd's image store",
      USE_CONTAINERD,
    ),
    ...(needsBuildkit(request) ? buildkitLimitations(request) : []),
  ]
}

/** The Compose specification wants a build to go on without a cache that is not supported. */
const cacheWarnings = ({ build, engine }: BuildRequest): string[] => [
  ...(build.cache_from ?? [])
    .map(parseCache)
    .filter(({ type }) => type !== 'registry')
    .map(
      ({ type }) => `build.cache_from: type=${type} is not supported and is skipped; name an image`,
    ),
  ...(build.cache_to ?? [])
    .map(parseCache)
    .filter((cache) => !canExport(cache, engine))
    .map(({ type }) =>
      type === 'registry'
        ? `build.cache_to: type=registry is skipped, since ${engine.title} does not use containerd's image store; use type=inline`
        : `build.cache_to: type=${type} is not supported and is skipped; use type=inline, or: docker buildx bake`,
    ),
]

const toOptions = ({ tag, build }: BuildRequest): ImageBuildOptions => ({
  tag,
  remote: isRemoteContext(build.context) ? build.context : undefined,
  buildArgs: { ...build.args },
  labels: { ...build.labels },
  platform: build.platforms?.join(),
  target: build.target,
  network: build.network,
  noCache: build.no_cache === true,
  pull: build.pull === true,
  extraHosts: (build.extra_hosts ?? []).map((entry) => entry.replace('=', ':')),
  cacheFrom: (build.cache_from ?? [])
    .map(parseCache)
    .flatMap(({ type, attributes }) => (type === 'registry' && attributes['ref']) || []),
  shmSize: Number(build.shm_size) || undefined,
  ulimits: toUlimits(build.ulimits ?? {}),
})

/** Throws CommandError `configuration` if the engine cannot build what the file says. */
export const planBuild = (request: BuildRequest): BuildPlan => {
  const { service, engine, memory } = request
  const [limitation] = findLimitations(request)
  if (limitation) {
    const { key, needs, hint } = limitation
    const message = `${service}: build.${key} needs ${needs}; this engine is ${engine.title}`
    throw new CommandError('configuration', message, { hint })
  }
  const buildkit = chooseBuilder(request)
  const advanced = advancedKeys(request).length > 0 ? toAdvancedOptions(request) : undefined
  const warnings = [
    ...cacheWarnings(request),
    ...(buildkit && memory ? ['--memory has no effect, since this build needs BuildKit'] : []),
  ]
  return {
    options: { ...toOptions(request), buildkit, advanced, memory },
    warnings: warnings.map((warning) => `${service}: ${warning}`),
  }
}
