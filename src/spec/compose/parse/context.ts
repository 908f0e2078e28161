import { Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml'
import type { NextStep } from '../../../lib/steps.ts'
import type { ConfigProblem, Diagnostics } from '../../yaml/config-error.ts'
import type { YamlValue } from '../../yaml/yaml-value.ts'
import { type ComposeValue, isList, isMapping, type KeyPath } from '../compose-value.ts'

/** Where the value at `path`, or its key, is written; failing that, its nearest ancestor. */
export type Locator = (path: KeyPath, part?: 'key') => Omit<ConfigProblem, 'message'>

export type ParseContext = {
  /** Makes a host path absolute. */
  resolve(path: string): string
  lookup(variable: string): string | undefined
  locate: Locator
  diagnostics: Pick<Diagnostics, 'problem' | 'warning' | 'hasProblems'>
}

/** What is wrong with the value at `path`. */
export type Finding = { path: KeyPath; message: string; steps?: readonly NextStep[] | undefined }

export const findIf = (isWrong: unknown, path: KeyPath, message: string): Finding[] =>
  isWrong ? [{ path, message }] : []

/** Puts `prefix` before the paths of findings. */
export const under = (prefix: KeyPath, findings: readonly Finding[]): Finding[] =>
  findings.map((finding) => ({ ...finding, path: [...prefix, ...finding.path] }))

export const locateFinding = (
  { path, message, steps }: Finding,
  locate: Locator,
): ConfigProblem => ({
  ...locate(path),
  message: `${path.join('.')}: ${message}`,
  ...(steps && { steps }),
})

/**
 * Wraps merged content as YAML, which the parsers read. Its nodes come from several files, so the
 * offset of a node is an index into a list of key paths.
 */
export const toYamlValue = (
  content: ComposeValue,
  root: KeyPath,
  { locate, diagnostics }: Pick<ParseContext, 'locate' | 'diagnostics'>,
): YamlValue => {
  const places: Parameters<Locator>[] = []
  const place = <N extends object>(node: N, ...where: Parameters<Locator>): N =>
    Object.assign(node, { range: [places.push(where) - 1, 0, 0] })
  const toNode = (value: ComposeValue, path: KeyPath): unknown => {
    if (isList(value)) {
      const items = value.map((item, index) => toNode(item, [...path, `${index}`]))
      return place(Object.assign(new YAMLSeq(), { items }), path)
    }
    if (!isMapping(value)) return place(new Scalar(value), path)
    const items = Object.entries(value).map(
      ([key, entry]) =>
        new Pair(place(new Scalar(key), [...path, key], 'key'), toNode(entry, [...path, key])),
    )
    return place(Object.assign(new YAMLMap(), { items }), path)
  }
  return {
    node: toNode(content, root),
    path: root.join('.'),
    source: {
      file: locate(root).file,
      text: '',
      positionAt: (index) => locate(...(places[index] ?? [root])),
      report: diagnostics.problem,
      warn: diagnostics.warning,
      aliases: new Map(),
      budget: { left: Number.POSITIVE_INFINITY },
    },
  }
}
