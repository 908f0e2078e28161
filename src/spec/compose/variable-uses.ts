import { type ComposeValue, mapStrings } from './compose-value.ts'
import { closingBrace } from './interpolate.ts'

/** How a file uses a variable: `${A:?why}` requires it, `${A:-b}` has a default, `${A:+b}` an alternate. */
export type VariableUse = {
  name: string
  isRequired: boolean
  defaultValue: string
  alternateValue: string
}

const REFERENCE = /\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?::?([-?+]))?)/g

/** The variables in a model that has not been interpolated, sorted by name. */
export const findVariableUses = (model: ComposeValue): VariableUse[] => {
  const uses = new Map<string, VariableUse>()
  mapStrings(model, (text) => {
    for (const use of findUsesInText(text)) uses.set(use.name, combine(use, uses.get(use.name)))
    return text
  })
  return [...uses.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

const findUsesInText = (text: string): VariableUse[] =>
  [...text.matchAll(REFERENCE)].flatMap(({ 0: match, 1: bare, 2: braced, 3: operator, index }) => {
    const name = bare ?? braced
    if (name === undefined) return []
    const start = index + match.length
    const argument = operator ? text.slice(start, closingBrace(text, start)) : ''
    return {
      name,
      isRequired: operator === '?',
      defaultValue: operator === '-' ? argument : '',
      alternateValue: operator === '+' ? argument : '',
    }
  })

const combine = (use: VariableUse, earlier = use): VariableUse => ({
  name: use.name,
  isRequired: earlier.isRequired || use.isRequired,
  defaultValue: earlier.defaultValue || use.defaultValue,
  alternateValue: earlier.alternateValue || use.alternateValue,
})
