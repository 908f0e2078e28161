/** Spaces that look like others, or like nothing, but are letters to YAML. */
const STRANGE = '\\u00a0\\u2000-\\u200d\\u202f\\u2060\\u3000\\ufeff'

export const NO_BREAK_SPACE = 'found a no-break space, expected a plain one; type it again'

/** Whether one is at either end of the text. */
export const hasUnicodeSpaceAtEdge = (text: string): boolean => ENDS.test(text)

export const hasUnicodeSpace = (text: string): boolean => ANYWHERE.test(text)

/** Where one stands in a line in place of indentation, or after a key; -1: nowhere. */
export const findUnicodeSpace = (line: string): number => {
  const [before = ''] = IN_PLACE.exec(line) ?? []
  return before.length - 1
}

const ANYWHERE = new RegExp(`[${STRANGE}]`)
const ENDS = new RegExp(`^[${STRANGE}]|[${STRANGE}]$`)
const IN_PLACE = new RegExp(`^(?:[ -]*|[^:]*:)[${STRANGE}]`)
