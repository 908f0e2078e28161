// Combines a service's `build` with the command line, the proxies and the service's platform.
import { parsePlatform } from '../../drivers/docker/platform.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { ComposeBuild, StringMap } from '../../spec/compose/model.ts'

export type BuildFlags = {
  /** Each is `NAME=VALUE`, or the name of a variable. */
  buildArg?: readonly string[]
  noCache?: boolean
  pull?: boolean
  ssh?: readonly string[]
  provenance?: string
  sbom?: string
  /** Bytes. */
  memory?: number
  quiet?: boolean
  /** Build all of `platforms`, and not only the one that the containers use. */
  allPlatforms?: boolean
}

type BuildSettings = {
  service: string
  platform: string | undefined
  variables: Readonly<Record<string, string | undefined>>
  proxies: StringMap
}

const isSamePlatform = (a: string, b: string): boolean => {
  const [first, second] = [parsePlatform(a), parsePlatform(b)]
  return first.os === second.os && first.arch === second.arch
}

/** None means the engine's own platform. */
const choosePlatforms = (
  listed: readonly string[],
  { service, platform }: BuildSettings,
  { allPlatforms }: BuildFlags,
): readonly string[] => {
  if (platform && listed.length > 0 && !listed.some((other) => isSamePlatform(other, platform))) {
    throw new CommandError(
      'configuration',
      `${service}: build.platforms does not list ${platform}`,
      {
        hint: "add it, or change the service's platform or DOCKER_DEFAULT_PLATFORM",
      },
    )
  }
  if (allPlatforms && listed.length > 0) return listed
  if (platform) return [platform]
  return listed.length === 1 ? listed : []
}

const parseBuildArgs = ({ buildArg = [] }: BuildFlags, { variables }: BuildSettings): StringMap =>
  Object.fromEntries(
    buildArg.flatMap((entry) => {
      const [name = '', value = variables[name]] = entry.split(/=(.*)/s)
      return value === undefined ? [] : [[name, value]]
    }),
  )

export const applyBuildFlags = (
  { platforms: listed = [], ...build }: ComposeBuild,
  flags: BuildFlags,
  settings: BuildSettings,
): ComposeBuild => {
  const platforms = choosePlatforms(listed, settings, flags)
  const { noCache, pull, provenance, sbom } = flags
  return {
    ...build,
    args: { ...settings.proxies, ...build.args, ...parseBuildArgs(flags, settings) },
    ssh: [...(build.ssh ?? []), ...(flags.ssh ?? [])],
    ...(platforms.length > 0 && { platforms }),
    ...(noCache && { no_cache: true }),
    ...(pull && { pull }),
    ...(provenance && { provenance }),
    ...(sbom && { sbom }),
  }
}
