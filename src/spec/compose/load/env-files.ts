import { type EnvLine, parseEnvFile } from '../../container/env-file.ts'
import type { Diagnostics } from '../../yaml/config-error.ts'
import {
  interpolate,
  toVariableState,
  type VariableLookup,
  type VariableState,
} from '../interpolate.ts'
import { type CommandVariables, findPlaceholder } from './command-variables.ts'

/** By variable: those from which an env file has made its value. */
export type VariableInputs = Map<string, ReadonlyMap<string, VariableState>>

export type EnvFileOptions = {
  lookup: VariableLookup
  diagnostics: Diagnostics
  inputs?: VariableInputs | undefined
  commandVariables?: CommandVariables | undefined
}

// No message quotes the file: what looks like the name of a variable may be part of a password.
const UNSET =
  'this value uses a variable that is not set; if its $ is meant literally, put it in single quotes'
const NOT_UTF8 =
  'this value has bytes that are not UTF-8, which are replaced; save the file as UTF-8'
const NO_NAME = 'found no variable name, expected NAME=value'

/**
 * The default format, with quotes and comments. Values are interpolated from `lookup`, then from
 * earlier lines, then from `earlierFiles`.
 */
export const parseDotEnv = (
  file: string,
  text: string,
  { lookup, diagnostics, inputs, commandVariables }: EnvFileOptions,
  earlierFiles: ReadonlyMap<string, string> = new Map(),
): Map<string, string> => {
  const seen: Map<string, VariableState>[] = []
  const replace = (raw: string, earlier: readonly EnvLine[], line: number): string => {
    const result = interpolate(raw, {
      lookup: (name) => {
        const value =
          lookup(name) ??
          earlier.findLast((other) => other.name === name && other.value !== undefined)?.value ??
          earlierFiles.get(name)
        seen[line] = (seen[line] ?? new Map()).set(name, toVariableState(value))
        return value
      },
      onUnset: () => diagnostics.warning({ file, line, message: UNSET }),
      placeholder: findPlaceholder(commandVariables),
    })
    if ('text' in result) return result.text
    diagnostics.problem({ file, line, message: result.problem })
    return raw
  }
  const reporters = { report: diagnostics.problem, warn: diagnostics.warning }
  const lines = parseEnvFile(file, text, { ...reporters, replace })
  for (const { name, line } of lines)
    if (lookup(name) === undefined) inputs?.set(name, seen[line] ?? new Map())
  return toVariables(file, lines, { lookup, diagnostics })
}

/** `format: raw`, which is that of `docker run --env-file`: all after the first `=` is the value. */
export const parseRawEnv = (
  file: string,
  text: string,
  options: EnvFileOptions,
): Map<string, string> => {
  const rows = text.replace(/^\ufeff/, '').split(/\r?\n/)
  const lines = rows.flatMap((row, index): EnvLine[] => {
    const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(row.trimStart()) ?? []
    if (name.startsWith('#') || row.trim() === '') return []
    if (/^\S+$/.test(name)) return [{ name, value, line: index + 1 }]
    options.diagnostics.problem({ file, line: index + 1, message: NO_NAME })
    return []
  })
  return toVariables(file, lines, options)
}

/** A name without a value is looked up, or else left out. */
const toVariables = (
  file: string,
  lines: readonly EnvLine[],
  { lookup, diagnostics }: EnvFileOptions,
): Map<string, string> => {
  const variables = new Map<string, string>()
  for (const { name, value = lookup(name), line } of lines) {
    if (value?.includes('\ufffd')) diagnostics.warning({ file, line, message: NOT_UTF8 })
    if (value !== undefined) variables.set(name, value)
  }
  return variables
}
