import { resolve } from 'node:path'
import { asList, asString, type ComposeValue, isMapping } from './compose-value.ts'
import { toBuildMapping } from './merge.ts'
import { isHostPath } from './mounts.ts'

/**
 * Resolves a service's relative paths against `folder`, so that a file elsewhere can extend or
 * include it.
 */
export const makePathsAbsolute = (service: ComposeValue, folder: string): ComposeValue => {
  if (!isMapping(service)) return service
  const { build, env_file, volumes } = service
  const resolvePath = (path: string): string =>
    path.startsWith('~') ? path : resolve(folder, path)
  const buildMapping = build === undefined ? undefined : toBuildMapping(build)
  return {
    ...service,
    ...(isMapping(buildMapping) && {
      build: {
        ...buildMapping,
        context: resolveBuildContext(asString(buildMapping['context']) || '.', resolvePath),
      },
    }),
    ...(env_file !== undefined && {
      env_file: asList(env_file).map((entry) =>
        isMapping(entry)
          ? { ...entry, path: resolvePath(asString(entry['path'])) }
          : resolvePath(asString(entry)),
      ),
    }),
    ...(volumes !== undefined && {
      volumes: asList(volumes).map((entry) => resolveMountSource(entry, resolvePath)),
    }),
  }
}

const REMOTE = /^[\w+.-]+:\/\/|^git@|^github\.com\//

/** Resolves a local build context. URLs and Git references are left unchanged. */
export const resolveBuildContext = (
  context: string,
  resolvePath: (path: string) => string,
): string => (REMOTE.test(context) ? context : resolvePath(context))

const resolveMountSource = (
  mount: ComposeValue,
  resolvePath: (path: string) => string,
): ComposeValue => {
  if (isMapping(mount)) {
    return mount['type'] === 'bind'
      ? { ...mount, source: resolvePath(asString(mount['source'])) }
      : mount
  }
  const [source = '', ...rest] = asString(mount).split(':')
  return rest.length > 0 && isHostPath(source) ? [resolvePath(source), ...rest].join(':') : mount
}
