import { bytes, text, ulimits } from '../../keys/value-parsers.ts'
import { transform } from '../../yaml/combinators.ts'
import { boolean } from '../../yaml/scalars.ts'
import { shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { report } from '../../yaml/yaml-value.ts'
import type { ComposeBuild } from '../model.ts'
import type { ParseContext } from './context.ts'
import { fileReferences } from './mounts.ts'
import { extraHosts } from './network.ts'
import { labels, strings, struct, variables } from './values.ts'

/** A URL, a Git address, or the image of another service. */
const NOT_A_PATH = /^[\w+.-]+:\/\/|^git@|^github\.com\/|^service:/

export const build = ({ resolve, lookup }: ParseContext): ValueParser<ComposeBuild> => {
  const resolveContext = (context: string): string =>
    NOT_A_PATH.test(context) ? context : resolve(context)
  const options = struct<Partial<ComposeBuild>>({
    context: text,
    dockerfile: text,
    dockerfile_inline: text,
    additional_contexts: transform(labels, (contexts) =>
      Object.fromEntries(
        Object.entries(contexts).map(([name, path]) => [name, resolveContext(path)]),
      ),
    ),
    // An argument without a value is taken from the environment, or dropped if it is unset there.
    args: transform(variables, (args) =>
      Object.fromEntries(
        Object.entries(args).flatMap(([name, written]) => {
          const value = written ?? lookup(name)
          return value === undefined ? [] : [[name, value]]
        }),
      ),
    ),
    cache_from: strings,
    cache_to: strings,
    entitlements: strings,
    extra_hosts: extraHosts,
    isolation: text,
    labels,
    network: text,
    no_cache: boolean,
    no_cache_filter: strings,
    platforms: strings,
    privileged: boolean,
    provenance: text,
    pull: boolean,
    sbom: text,
    secrets: fileReferences(),
    shm_size: bytes,
    ssh: transform(variables, (keys, at) =>
      Object.entries(keys).flatMap(([id, path]) => {
        if (path) return `${id}=${resolve(path)}`
        return id === 'default' ? id : (report(at, `expected default, or ${id}=PATH`) ?? [])
      }),
    ),
    tags: strings,
    target: text,
    ulimits,
  })
  const contextOnly = transform(text, (context) => ({ context }))
  return transform(
    shortOrLong<Partial<ComposeBuild>>(contextOnly, options),
    ({ context, ...rest }, at) => {
      const isInline = rest.dockerfile_inline !== undefined
      if (isInline && rest.dockerfile) report(at, 'has dockerfile and dockerfile_inline; keep one')
      return {
        context: resolveContext(context || '.'),
        ...(!isInline && { dockerfile: 'Dockerfile' }),
        ...rest,
      }
    },
  )
}
