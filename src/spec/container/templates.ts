import { posix } from 'node:path'
import { describeError } from '../../lib/errors.ts'
import { compileTemplate } from '../../lib/template.ts'
import type { TemplateSettings } from '../types.ts'
import { tryReadText } from '../yaml/read-file.ts'
import { absolutePath, duration, filePath, signal, string } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  type Located,
  listOf,
  located,
  readFields,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { report } from '../yaml/yaml-value.ts'
import { commandParser } from './command.ts'
import { fileId, fileMode } from './injected-files.ts'

/** An entry of `templates`. */
export type RawTemplate = Omit<TemplateSettings, 'text' | 'path'> & {
  source: string
  content: string
  target: string
}

export const templateKeys: FieldSpecs<Required<RawTemplate>> = {
  source: { parser: filePath, description: 'The template file, relative to serfnode.yml.' },
  content: {
    parser: string('a template', 500_000),
    description: 'The template, inline. An alternative to `source`.',
  },
  target: {
    parser: absolutePath,
    description: 'The path of the rendered file in the child.',
    required: true,
  },
  check: {
    parser: commandParser,
    description:
      'A command that validates the new file in the child; `{file}` stands for its path. If the command fails, the old file is kept.',
  },
  signal: {
    parser: signal,
    description: 'The signal to send to the child after a change, such as HUP.',
  },
  command: { parser: commandParser, description: 'A command to run in the child after a change.' },
  every: { parser: duration, description: 'The minimum time between two updates. Defaults to 1s.' },
  uid: { parser: fileId, description: 'The user id that owns the file.' },
  gid: { parser: fileId, description: 'The group id that owns the file.' },
  mode: { parser: fileMode, description: 'The permissions. Defaults to 0644.' },
}

const template: ValueParser<Partial<RawTemplate>> = {
  expected: 'a map with source and target',
  schema: fieldsSchema(templateKeys),
  read: (value) => readFields<Required<RawTemplate>>(value, templateKeys),
}

export const templates: ValueParser<Located<Partial<RawTemplate>>[]> = listOf(located(template))

/** Reads and compiles each template, reporting those that are unreadable or invalid. */
export const resolveTemplates = async (
  raw: readonly Located<Partial<RawTemplate>>[],
  { folder, readFile }: { folder: string; readFile: (path: string) => Promise<string> },
  /** Returns the reason why no file can be written to this path, if there is one. */
  checkTarget: (path: string) => string | undefined,
): Promise<TemplateSettings[]> => {
  const resolved: TemplateSettings[] = []
  for (const { parsed, at } of raw) {
    const {
      source,
      content,
      target,
      every = 1_000,
      uid = 0,
      gid = 0,
      mode = 0o644,
      ...rest
    } = parsed
    if (target === undefined) continue
    const path = posix.normalize(target)
    const obstacle = checkTarget(path)
    if (obstacle !== undefined) report(at, `${path}: ${obstacle}`)
    if ((source === undefined) === (content === undefined)) {
      report(at, 'expected one of source and content')
      continue
    }
    const file = posix.resolve(folder, source ?? '')
    const { text = content, problem } =
      source === undefined ? { problem: '' } : await tryReadText(file, readFile)
    if (text === undefined) {
      report(at, `cannot read ${file}: ${problem}`)
      continue
    }
    await compileTemplate(text).catch((error: unknown) => {
      report(at, `${source ?? 'content'}: ${describeError(error)}`)
    })
    resolved.push({ ...rest, text, path, every, uid, gid, mode })
  }
  return resolved
}
