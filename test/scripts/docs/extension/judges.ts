// The two judges of an `x-serfnode`: Serfnode's parser, and the published schema under ajv.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Ajv } from 'ajv'
import type { ExtensionLocation } from '../../../../scripts/docs/extension/settings.ts'
import type { ComposeValue } from '../../../../src/spec/compose/compose-value.ts'
import { interpolate } from '../../../../src/spec/compose/interpolate.ts'
import { toYamlValue } from '../../../../src/spec/compose/parse/context.ts'
import { createDiagnostics } from '../../../../src/spec/yaml/config-error.ts'
import { ROOT } from '../../../support/docs.ts'

export const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

export const isValidFile = new Ajv({
  strictTypes: false,
  keywords: ['patternErrorMessage'],
}).compile(JSON.parse(read('x-serfnode.schema.json')))

export const schemaTakes = ({ section }: ExtensionLocation, value: unknown): boolean => {
  const owner = { 'x-serfnode': value }
  return isValidFile(section ? { [section]: { any: owner } } : owner)
}

type Lookup = (name: string) => string

export const parserTakes = (
  place: ExtensionLocation,
  value: unknown,
  lookup: Lookup = () => '',
): boolean => {
  const diagnostics = createDiagnostics()
  const context = { resolve: String, lookup, locate: () => ({ file: 'compose.yaml' }), diagnostics }
  place.parser.read(toYamlValue(withVariables(value, lookup), ['x-serfnode'], context))
  return !diagnostics.hasProblems()
}

const withVariables = (value: unknown, lookup: Lookup): ComposeValue =>
  JSON.parse(JSON.stringify(value), (_, each) => {
    const result = typeof each === 'string' && interpolate(each, { lookup })
    return result && 'text' in result ? result.text : each
  })

export const listYamlBlocks = (page: string): string[] =>
  [...page.matchAll(/```ya?ml.*\n([\s\S]*?)```/g)].map(([, text = '']) => text)
