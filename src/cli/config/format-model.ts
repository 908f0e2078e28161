import { Document, Scalar, visit } from 'yaml'
import { type ComposeValue, mapStrings } from '../../spec/compose/compose-value.ts'
import { looksLikeNumber } from '../../spec/compose/load/parse-documents.ts'

export type ModelFormat = 'yaml' | 'json'

/** Doubles every `$`, so that reading the model again does not interpolate it again. */
export const escapeDollars = (model: ComposeValue): ComposeValue =>
  mapStrings(model, (text) => text.replaceAll('$', '$$$$'))

export const formatModel = (model: unknown, format: ModelFormat = 'yaml'): string =>
  format === 'json' ? `${JSON.stringify(model, null, 2)}\n` : toYaml(model)

/** Quotes the strings that Compose would read as something else, such as `1_000` or a date. */
const toYaml = (model: unknown): string => {
  const document = new Document(model, { aliasDuplicateObjects: false, compat: 'yaml-1.1' })
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === 'string' && looksLikeNumber(node.value))
        node.type = Scalar.QUOTE_DOUBLE
    },
  })
  return document.toString()
}
