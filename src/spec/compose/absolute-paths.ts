import { resolve } from 'node:path'
import { asList, asString, type ComposeValue, isMapping } from './compose-value.ts'
import { toBuildMapping } from './merge.ts'
import { isHostPath } from './mounts.ts'

/** A service whose file is in `folder`, so that it means the same where another file takes it. */
export const makePathsAbsolute = (service: ComposeValue, folder: string): ComposeValue => {
  if (!isMapping(service)) return service
  const { build, env_file, volumes } = service
  const from = (path: string): string => (path.startsWith('~') ? path : resolve(folder, path))
  const built = build === undefined ? undefined : toBuildMapping(build)
  return {
    ...service,
    ...(isMapping(built) && {
      build: { ...built, context: resolveBuildContext(asString(built['context']) || '.', from) },
    }),
    ...(env_file !== undefined && {
      env_file: asList(env_file).map((one) =>
        isMapping(one) ? { ...one, path: from(asString(one['path'])) } : from(asString(one)),
      ),
    }),
    ...(volumes !== undefined && { volumes: asList(volumes).map((one) => mountFrom(one, from)) }),
  }
}

const REMOTE = /^[\w+.-]+:\/\/|^git@|^github\.com\//

/** A place in the network stays as it is. */
export const resolveBuildContext = (context: string, from: (path: string) => string): string =>
  REMOTE.test(context) ? context : from(context)

const mountFrom = (mount: ComposeValue, from: (path: string) => string): ComposeValue => {
  if (isMapping(mount)) {
    return mount['type'] === 'bind' ? { ...mount, source: from(asString(mount['source'])) } : mount
  }
  const [source = '', ...rest] = asString(mount).split(':')
  return rest.length > 0 && isHostPath(source) ? [from(source), ...rest].join(':') : mount
}
