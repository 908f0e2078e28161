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

const fields: FieldSpecs<Required<RawTemplate>> = {
  source: { shape: filePath, meaning: 'The template, a file beside serfnode.yml.' },
  content: { shape: string('a template', 500_000), meaning: 'Or the template itself.' },
  target: { shape: absolutePath, meaning: 'The file in the child.', required: true },
  check: {
    shape: commandParser,
    meaning:
      'Runs in the child before the new file replaces the old one, with the path of the new one for `{file}`. If it fails, the old file stays.',
  },
  signal: { shape: signal, meaning: 'What the child gets after a change, such as HUP.' },
  command: { shape: commandParser, meaning: 'What runs in the child after a change.' },
  every: { shape: duration, meaning: 'At most one change in this time; 1s if absent.' },
  uid: { shape: fileId, meaning: 'The owner.' },
  gid: { shape: fileId, meaning: 'The group.' },
  mode: { shape: fileMode, meaning: 'Who may read it; 0644 if absent.' },
}

const one: ValueParser<Partial<RawTemplate>> = {
  expected: 'a map with source and target',
  schema: fieldsSchema(fields),
  read: (value) => readFields<Required<RawTemplate>>(value, fields),
}

export const templates: ValueParser<Located<Partial<RawTemplate>>[]> = listOf(located(one))

/** The templates with their texts; one that cannot be read is reported. */
export const resolveTemplates = async (
  written: readonly Located<Partial<RawTemplate>>[],
  { folder, readFile }: { folder: string; readFile: (path: string) => Promise<string> },
  /** Why a file at this path cannot be written. */
  whyNot: (path: string) => string | undefined,
): Promise<TemplateSettings[]> => {
  const found: TemplateSettings[] = []
  for (const { is, at: place } of written) {
    const { source, content, target, every = 1_000, uid = 0, gid = 0, mode = 0o644, ...rest } = is
    if (target === undefined) continue
    const path = posix.normalize(target)
    const why = whyNot(path)
    if (why !== undefined) report(place, `${path}: ${why}`)
    if ((source === undefined) === (content === undefined)) {
      report(place, 'expected one of source and content')
      continue
    }
    const file = posix.resolve(folder, source ?? '')
    const { text = content, problem } =
      source === undefined ? { problem: '' } : await tryReadText(file, readFile)
    if (text === undefined) {
      report(place, `cannot read ${file}: ${problem}`)
      continue
    }
    await compileTemplate(text).catch((error: unknown) => {
      report(place, `${source ?? 'content'}: ${describeError(error)}`)
    })
    found.push({ ...rest, text, path, every, uid, gid, mode })
  }
  return found
}
