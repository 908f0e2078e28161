// Up to 1.18.0. Reduces a recipe's copied compose.yaml to what its owner has set.

import { isDeepStrictEqual } from 'node:util'
import { type Document, isMap, isNode, parseDocument, Scalar, type Tags, type YAMLMap } from 'yaml'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import {
  asMapping,
  asString,
  type ComposeMapping,
  type ComposeValue,
  getPath,
  isList,
  isMapping,
} from '../../../spec/compose/compose-value.ts'

/** The content of a recipe's copied.yaml. */
export type CopiedRecipe = {
  compose: ComposeMapping
  backup: ComposeValue
  dockerfile: string
  programs: Record<string, string>
}

type Conversion = {
  name: string
  file: string
  copied: CopiedRecipe
  args: Record<string, string>
}

const BACKUP = 'services.db.x-serfnode.backup'

/** Read as text, a number keeps its spelling, such as the octal `0440`. */
const withoutNumbers = (tags: Tags): Tags =>
  tags.filter((tag) => typeof tag === 'string' || !/:(int|float)$/.test(tag.tag))

/** Throws CommandError `configuration` if the result might not be the services that run. */
export const convertCompose = (text: string, { name, file, copied, args }: Conversion) => {
  const refuse = (problem: string): never => {
    throw new CommandError('configuration', `convert ${file}: ${problem}`, {
      hint: 'nothing was written; change that, and repeat the command',
    })
  }
  const document: Document = parseDocument(text, { merge: true, customTags: withoutNumbers })
  if (document.errors[0]) refuse(`line ${document.errors[0].linePos?.[0].line} cannot be read`)
  const written: ComposeValue = document.toJS()
  const services = Object.keys(asMapping(copied.compose['services']))
  for (const service of [...services, ...Object.keys(asMapping(getPath(written, 'services')))]) {
    const build = getPath(written, `services.${service}.build`)
    const isOurs = services.includes(service)
    if (usesCopiedDockerfile(build) !== isOurs)
      refuse(`${isOurs ? 'no' : 'your'} service ${service} is built from the recipe's Dockerfile`)
  }
  for (const service of services) {
    const build = asMapping(getPath(written, `services.${service}.build`))
    const defaults = service === 'db' ? args : { BASE: args['BASE'] }
    const path = ['services', service, 'build']
    if (!isMap(document.getIn(path.slice(0, 2)))) refuse(`${service} is an alias`)
    const { dockerfile: _, ...rest } = build
    const next = { ...rest, context: '.', args: { ...defaults, ...toArgs(build['args']) } }
    document.setIn(path, document.createNode(next))
  }
  // These programs are gone, and the recipe has built-in commands in their place.
  const backup = getPath(written, BACKUP)
  const isReplaced = /\b(dump-all|db-dump)\b/.test(JSON.stringify(backup ?? ''))
  if (isReplaced) document.deleteIn(BACKUP.split('.'))

  const root = document.contents as YAMLMap<Scalar>
  keepEdits(document, root, copied.compose, refuse)
  const others = getPath(written, 'include')
  const include = [...(isList(others) ? others : []), `serfnode:${name}`]
  root.delete('include')
  root.items.splice(0, 0, document.createPair('include', include))
  document.commentBefore =
    ' The recipe comes with Serfnode, and this file overrides it. To see all: serfnode compose config'
  const isLost = isReplaced && !isDeepStrictEqual(backup, copied.backup)
  const lost = isLost ? [`compose.yaml: changed: ${BACKUP}`] : []
  try {
    return { text: document.toString({ lineWidth: 0 }), lost }
  } catch (error) {
    // An alias has lost its anchor.
    return refuse(describeError(error))
  }
}

const usesCopiedDockerfile = (build: ComposeValue | undefined): boolean => {
  const {
    context = '.',
    dockerfile = 'Dockerfile',
    dockerfile_inline,
  } = isMapping(build) ? build : { context: build ?? '' }
  return (
    /^\.\/? (\.\/)?Dockerfile$/.test(`${asString(context)} ${asString(dockerfile)}`) &&
    !dockerfile_inline
  )
}

const toArgs = (args: ComposeValue | undefined): ComposeMapping =>
  isList(args)
    ? Object.fromEntries(
        args
          .map((item) => asString(item).split(/=(.*)/s))
          .map(([name, value]) => [name, value ?? null]),
      )
    : asMapping(args)

/** Drops what is as it was copied, and tags the rest so that merging gives the owner's value. */
const keepEdits = (
  document: Document,
  map: YAMLMap,
  copied: ComposeMapping,
  refuse: (problem: string) => never,
): void => {
  const values: ComposeMapping = map.toJS(document)
  // Without the map's own value, that of its `<<` would count.
  const isMerged = (key: string): boolean => {
    const others = map.clone() as YAMLMap
    others.delete(key)
    return Object.hasOwn(others.toJS(document), key)
  }
  for (const [key, original] of Object.entries(copied)) {
    const [value, node] = [values[key], map.get(key, true)]
    if (isNode(node) && node.anchor)
      refuse(`${key} has the anchor &${node.anchor}, but comes from Serfnode now`)
    if (value === undefined) map.set(key, Object.assign(new Scalar(null), { tag: '!reset' }))
    else if (isDeepStrictEqual(value, original) && !isMerged(key)) map.delete(key)
    else if (isMap(node) && isMapping(original)) keepEdits(document, node, original, refuse)
    else if (typeof original === 'object')
      map.set(key, Object.assign(document.createNode(value), { tag: '!override' }))
  }
}
