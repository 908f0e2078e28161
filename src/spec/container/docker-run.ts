import { Scalar } from 'yaml'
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
import type { RawChild } from './child-keys.ts'
import { type CommandToken, tokenizeCommand } from './command.ts'
import { type DockerRunOption, findRunOption, runOptionNames } from './docker-run-options.ts'
import { UNSUPPORTED_RUN_OPTIONS } from './unsupported-keys.ts'
import { interpolationWarning } from './variables.ts'

type Written = Partial<RawChild>

const EXPECTED = 'options of docker run, an image, its command'

/**
 * A child as `docker run` takes it: `-e A=b -p 8080:80 nginx:1.27 nginx-debug`. An option that a
 * child cannot have is refused by name; the values of options may be passwords and are not shown.
 */
export const dockerRun: ValueParser<Written> = {
  expected: EXPECTED,
  schema: { type: 'string' },
  read: (value) => {
    const words = tokenizeCommand(scalarText(value) ?? '')
    if (!Array.isArray(words)) return report(placed(value, words.at), words.problem)
    const [first, second] = words
    if (first?.text === 'docker' && second?.text === 'run') {
      return report(value, `leave out "docker run", expected ${EXPECTED}`)
    }
    const read = readOptions(value, words)
    if (read === undefined) return undefined
    const [image, ...command] = words.slice(read.next)
    if (image === undefined) return report(value, `no image, expected ${EXPECTED}`)
    const whole = words.map(({ text }) => text).join(' ')
    for (const { text, at } of words) {
      if (interpolationWarning(text, whole) === NOT_REPLACED) warn(placed(value, at), NOT_REPLACED)
    }
    const name = readImage(placed(value, image.at, 'image'), image.text, read.next > 0)
    return {
      ...read.written,
      ...(name === undefined ? {} : { image: name }),
      ...(command.length > 0 && { command: command.map(({ text }) => text) }),
    }
  },
}

/** All up to the image; what follows a refused option cannot be told apart, so that ends it. */
const readOptions = (
  value: YamlValue,
  words: readonly CommandToken[],
): { written: Written; next: number } | undefined => {
  const found: Written[] = []
  let next = 0
  for (let word = words[0]; word?.text.startsWith('-') && word.text !== '-'; word = words[next]) {
    next++
    if (word.text === '--') break
    for (const { name, inline } of optionsOf(word.text)) {
      const option = usable(placed(value, word.at), name)
      if (option === undefined) return undefined
      const text = inline ?? (option.type === 'flag' ? 'true' : words[next++]?.text)
      const at = placed(value, word.at, name, text)
      if (text === undefined) return report(at, 'a value must follow')
      found.push(option.read(at))
    }
  }
  return { written: found.reduce(merge, {}), next }
}

type Usable = Exclude<DockerRunOption, { type: 'refused' }>

const usable = (at: YamlValue, name: string): Usable | undefined => {
  const option = findRunOption(name)
  if (option === undefined) {
    const near = UNSUPPORTED_RUN_OPTIONS.includes(name) ? '' : suggest(name, runOptionNames())
    return report(at, `option ${quoteValue(name)} is not supported for a child${near}`)
  }
  if (option.type !== 'refused') return option
  return report(at, `option ${name} is not for a child; ${option.advice}`)
}

type Option = { name: string; inline: string | undefined }

/** `--env=A=b` is one option with its value, `-itp80:80` are three. */
const optionsOf = (word: string): Option[] => {
  if (word.startsWith('--')) {
    const [name = '', ...rest] = word.split('=')
    return [{ name, inline: rest.length === 0 ? undefined : rest.join('=') }]
  }
  const options: Option[] = []
  for (let at = 1; at < word.length; at++) {
    const name = `-${word[at]}`
    const isLast = findRunOption(name)?.type !== 'flag' || word[at + 1] === '='
    const rest = isLast ? word.slice(at + 1).replace(/^=/, '') : ''
    options.push({ name, inline: rest === '' ? undefined : rest })
    if (isLast) break
  }
  return options
}

/** Each of their parts is an option of its own. */
const IN_PARTS = ['healthcheck', 'logging', 'sysctls']

const together = (before: unknown, next: unknown): unknown => {
  if (!isRecord(before) || !isRecord(next)) return next
  const both = Object.entries(next).map(([key, is]) => [key, together(before[key], is)])
  return { ...before, ...Object.fromEntries(both) }
}

const isRecord = (found: unknown): found is Record<string, unknown> =>
  typeof found === 'object' && found !== null && !Array.isArray(found)

/** Lists grow; of anything else the last one counts, as in Docker. */
const merge = (written: Written, next: Written): Written => {
  const merged: Record<string, unknown> = { ...written }
  for (const [key, is] of Object.entries(next)) {
    const before = merged[key]
    const grows = Array.isArray(is) && Array.isArray(before) && key !== 'entrypoint'
    if (grows) merged[key] = [...before, ...is]
    else merged[key] = IN_PARTS.includes(key) ? together(before, is) : is
  }
  return merged
}

/** After options it may be the rest of a variable's value that was to be quoted, so it is not shown. */
const readImage = (at: YamlValue, text: string, afterOptions: boolean): string | undefined => {
  const image = { ...at, node: new Scalar(text) }
  const isName = imageName.read({ ...image, source: silent(at.source) }) !== undefined
  if (isName || !(afterOptions || text.includes('='))) return imageName.read(image)
  return reportInvalid(image, `an image's name; quote a value that has spaces`, { secret: true })
}

const placed = (value: YamlValue, at: number, name = '', text = ''): YamlValue => ({
  ...value,
  node: new Scalar(text),
  path: `${value.path}, character ${at + 1}${name === '' ? '' : `: ${name}`}`,
})

const silent = (source: YamlSource): YamlSource => ({ ...source, report: () => {}, warn: () => {} })
