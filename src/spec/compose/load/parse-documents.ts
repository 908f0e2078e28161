import { isMap, isScalar, isSeq, Scalar } from 'yaml'
import type { Diagnostics } from '../../yaml/config-error.ts'
import { type IndentedText, indentContinuations } from '../../yaml/indent-continuations.ts'
import { parseYamlDocuments } from '../../yaml/parse-yaml.ts'
import {
  isNull,
  listItems,
  mapEntries,
  type YamlPosition,
  type YamlValue,
} from '../../yaml/yaml-value.ts'
import type { KeyPath } from '../compose-value.ts'
import type { SourceLocation, SourceNode } from './source-node.ts'

export type ComposeDocument = {
  root: SourceNode
  /** Paths tagged `!reset` or `!override`, whose earlier values are discarded. */
  resetPaths: readonly KeyPath[]
}

const RESET = '!reset'
const OVERRIDE = '!override'

type Report = Parameters<Diagnostics['problem']>[0]

const readText = (file: string, text: string, added?: IndentedText['added']) => {
  const [problems, warnings]: [Report[], Report[]] = [[], []]
  const locate: Locate = (value) => {
    const { line = 1, column = 1 } = positionOf(value)
    return { file, line, column: column - (added?.get(line) ?? 0) }
  }
  const documents = parseYamlDocuments({
    file,
    text,
    tags: [RESET, OVERRIDE],
    report: (problem) => void problems.push(problem),
    warn: (warning) => void warnings.push(warning),
  })?.map((root) => toDocument(root, locate))
  return { documents, problems, warnings }
}

const readOrRepair = (file: string, text: string) => {
  const original = readText(file, text)
  const indented = original.documents ? undefined : indentContinuations(text)
  const repaired = indented?.added.size ? readText(file, indented.text, indented.added) : undefined
  // If a bracket or quote is really unclosed, the original text gives the better message.
  return { text, ...(repaired?.documents ? repaired : original) }
}

/** By file name. The checks before a command read its files too, and parsing is most of the work. */
const lastRead = new Map<string, ReturnType<typeof readOrRepair>>()

/** Parses the documents of a Compose file. Returns undefined after reporting a problem. */
export const parseDocuments = (
  file: string,
  text: string,
  diagnostics: Pick<Diagnostics, 'problem' | 'warning'>,
): readonly ComposeDocument[] | undefined => {
  const last = lastRead.get(file)
  const read = last?.text === text ? last : readOrRepair(file, text)
  lastRead.set(file, read)
  for (const problem of read.problems) diagnostics.problem(problem)
  for (const warning of read.warnings) diagnostics.warning(warning)
  return read.documents
}

type Locate = (value: YamlValue) => SourceLocation

const toDocument = (root: YamlValue, locate: Locate): ComposeDocument => {
  const resetPaths: KeyPath[] = []

  const convert = (yaml: YamlValue, path: KeyPath, ancestors: unknown[]): SourceNode[] => {
    const { node, source } = yaml
    const at = locate(yaml)
    const { tag } = (node ?? {}) as { tag?: string }
    if (tag === RESET || tag === OVERRIDE) resetPaths.push(path)
    if (tag === RESET) return []
    if (ancestors.includes(node)) {
      source.report({ ...at, message: 'an alias refers to the value that contains it' })
      return []
    }
    const convertChild = (child: YamlValue, key: string | number) =>
      convert(child, [...path, `${key}`], [...ancestors, node])
    if (isSeq(node)) return [{ at, value: (listItems(yaml) ?? []).flatMap(convertChild) }]
    if (isMap(node)) {
      const entries = (mapEntries(yaml) ?? []).flatMap((entry) =>
        convertChild(entry.value, entry.key).map(
          (child) => [entry.key, { ...child, keyAt: locate(entry.at) }] as const,
        ),
      )
      return [{ at, value: new Map(entries) }]
    }
    if (isNull(yaml) || !isScalar(node)) return [{ at, value: null }]
    const value = scalarValue(node)
    if (typeof value === 'number' && `${value}` !== node.source && isUsedAsText(path))
      source.warn({ ...at, message: `${path.join('.')}: ${CHANGED_NUMBER}` })
    return [{ at, value }]
  }
  return { root: convert(root, [], [])[0] ?? { at: locate(root), value: null }, resetPaths }
}

const positionOf = ({ node, near, source }: YamlValue): YamlPosition => {
  const { range } = (node ?? near ?? {}) as { range?: readonly [number, number, number] }
  return range ? source.positionAt(range[0]) : {}
}

const CHANGED_NUMBER =
  'YAML reads this as a number, which changes how it is spelled; put it in quotes to keep it'

const isUsedAsText = (path: KeyPath): boolean =>
  path[0] === 'services' &&
  path.length > 3 &&
  ['environment', 'labels', 'annotations', 'args'].includes(path.at(-2) ?? '')

const INTEGER = /^([-+]?)(0x[\da-f]+|0b[01]+|0o?[0-7]+|\d+)$/i
const DECIMAL = /^[-+]?(?:\.\d+|\d+\.?\d*)(?:e[-+]?\d+)?$/i

/** Whether Compose reads this text as a number unless it is quoted. */
export const looksLikeNumber = (text: string): boolean =>
  !text.startsWith('_') && [INTEGER, DECIMAL].some((form) => form.test(text.replaceAll('_', '')))

/**
 * Reads numbers as Compose's YAML library does: `0440` is octal, and underscores in `1_000` are
 * ignored. A number that JavaScript cannot hold becomes a string, so that it keeps its digits.
 */
const scalarValue = ({ value, source = '', type, tag }: Scalar): string | number | boolean => {
  if (type === Scalar.PLAIN && tag === undefined && /^[-+.\d]/.test(source)) {
    const digits = source.replaceAll('_', '')
    const [, sign, magnitude] = INTEGER.exec(digits) ?? []
    if (magnitude !== undefined) {
      const integer = BigInt(magnitude.replace(/^0(?=[0-7]+$)/, '0o')) * (sign === '-' ? -1n : 1n)
      return Number.isSafeInteger(Number(integer)) ? Number(integer) : `${integer}`
    }
    return DECIMAL.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) : source
  }
  return typeof value === 'number' || typeof value === 'boolean' ? value : String(value)
}
