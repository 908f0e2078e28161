import { Scalar } from 'yaml'
import { isJsonObject } from '../../lib/json-schemas.ts'
import { quoteValue } from '../yaml/sanitize.ts'
import { imageName } from '../yaml/scalars.ts'
import { suggest } from '../yaml/suggest.ts'
import { NOT_REPLACED } from '../yaml/typos.ts'
import type { ValueParser } from '../yaml/value-parser.ts'
import {
  report,
  reportInvalid,
  scalarText,
  warn,
  type YamlSource,
  type YamlValue,
} from '../yaml/yaml-value.ts'
import { type CommandToken, tokenizeCommand } from './command.ts'
import {
  type ChildFragment,
  type DockerRunOption,
  findRunOption,
  runOptionNames,
  UNSUPPORTED_RUN_OPTIONS,
} from './docker-run-options.ts'
import { interpolationWarning } from './variables.ts'

const EXPECTED = 'docker run options, an image and its command'

/**
 * Parses a child in `docker run` syntax: `-e A=b -p 8080:80 nginx:1.27 nginx-debug`. An unsupported
 * option is reported by name only, because option values may be passwords.
 */
export const dockerRun: ValueParser<ChildFragment> = {
  expected: EXPECTED,
  schema: { type: 'string' },
  read: (value) => {
    const words = tokenizeCommand(scalarText(value) ?? '')
    if (!Array.isArray(words)) return report(atOffset(value, words.at), words.problem)
    const [first, second] = words
    if (first?.text === 'docker' && second?.text === 'run') {
      return report(value, `leave out "docker run", expected ${EXPECTED}`)
    }
    const options = readOptions(value, words)
    if (options === undefined) return undefined
    const [image, ...command] = words.slice(options.next)
    if (image === undefined) return report(value, `no image, expected ${EXPECTED}`)
    const commandLine = words.map(({ text }) => text).join(' ')
    for (const { text, at } of words) {
      if (interpolationWarning(text, commandLine) === NOT_REPLACED)
        warn(atOffset(value, at), NOT_REPLACED)
    }
    const name = readImage(atOffset(value, image.at, 'image'), image.text, options.next > 0)
    return {
      ...options.raw,
      ...(name === undefined ? {} : { image: name }),
      ...(command.length > 0 && { command: command.map(({ text }) => text) }),
    }
  },
}

/**
 * Parses the options before the image. Stops at a rejected one, since it is unknown whether a value
 * follows.
 */
const readOptions = (
  value: YamlValue,
  words: readonly CommandToken[],
): { raw: ChildFragment; next: number } | undefined => {
  const fragments: ChildFragment[] = []
  let next = 0
  for (let word = words[0]; word?.text.startsWith('-') && word.text !== '-'; word = words[next]) {
    next++
    if (word.text === '--') break
    for (const { name, inline } of splitOptions(word.text)) {
      const option = findSupportedOption(atOffset(value, word.at), name)
      if (option === undefined) return undefined
      const text = inline ?? (option.type === 'flag' ? 'true' : words[next++]?.text)
      const at = atOffset(value, word.at, name, text)
      if (text === undefined) return report(at, 'the option needs a value')
      fragments.push(option.read(at))
    }
  }
  return { raw: fragments.reduce(merge, {}), next }
}

type SupportedOption = Exclude<DockerRunOption, { type: 'refused' }>

const findSupportedOption = (at: YamlValue, name: string): SupportedOption | undefined => {
  const option = findRunOption(name)
  if (option === undefined) {
    const suggestion = UNSUPPORTED_RUN_OPTIONS.includes(name) ? '' : suggest(name, runOptionNames())
    return report(at, `option ${quoteValue(name)} is not supported for a child${suggestion}`)
  }
  if (option.type !== 'refused') return option
  return report(at, `option ${name} does not apply to a child; ${option.hint}`)
}

type OptionToken = { name: string; inline: string | undefined }

/** Splits a word into options: `--env=A=b` is one option with a value, `-itp80:80` is three. */
const splitOptions = (word: string): OptionToken[] => {
  if (word.startsWith('--')) {
    const [name = '', ...rest] = word.split('=')
    return [{ name, inline: rest.length === 0 ? undefined : rest.join('=') }]
  }
  const options: OptionToken[] = []
  for (let index = 1; index < word.length; index++) {
    const name = `-${word[index]}`
    const isLast = findRunOption(name)?.type !== 'flag' || word[index + 1] === '='
    const rest = isLast ? word.slice(index + 1).replace(/^=/, '') : ''
    options.push({ name, inline: rest === '' ? undefined : rest })
    if (isLast) break
  }
  return options
}

/** Keys whose fields are set by separate options. */
const NESTED_KEYS = ['annotations', 'healthcheck', 'logging', 'storage_opt', 'sysctls', 'ulimits']

const mergeDeep = (before: unknown, next: unknown): unknown => {
  if (!isJsonObject(before) || !isJsonObject(next)) return next
  const merged = Object.entries(next).map(([key, parsed]) => [key, mergeDeep(before[key], parsed)])
  return { ...before, ...Object.fromEntries(merged) }
}

/** Lists accumulate; for anything else the last option wins, as in Docker. */
const merge = (raw: ChildFragment, next: ChildFragment): ChildFragment => {
  const merged: Record<string, unknown> = { ...raw }
  for (const [key, parsed] of Object.entries(next)) {
    const before = merged[key]
    const accumulates = Array.isArray(parsed) && Array.isArray(before) && key !== 'entrypoint'
    if (accumulates) merged[key] = [...before, ...parsed]
    else merged[key] = NESTED_KEYS.includes(key) ? mergeDeep(before, parsed) : parsed
  }
  return merged
}

/** After options, an invalid image name may be the tail of an unquoted secret, so it is masked. */
const readImage = (at: YamlValue, text: string, afterOptions: boolean): string | undefined => {
  const image = { ...at, node: new Scalar(text) }
  const isName = imageName.read({ ...image, source: withoutReporting(at.source) }) !== undefined
  if (isName || !(afterOptions || text.includes('='))) return imageName.read(image)
  return reportInvalid(image, `an image name; quote a value that has spaces`, { secret: true })
}

const atOffset = (value: YamlValue, offset: number, name = '', text = ''): YamlValue => ({
  ...value,
  node: new Scalar(text),
  path: `${value.path}, character ${offset + 1}${name === '' ? '' : `: ${name}`}`,
})

const withoutReporting = (source: YamlSource): YamlSource => ({
  ...source,
  report: () => {},
  warn: () => {},
})
