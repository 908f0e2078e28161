import { type Operand, type Pipeline, type TemplateNode, templateError } from './parse-template.ts'

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null

/** As Go prints a value: `[a b]` for a list, `{a b}` for a record. */
const show = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(show).join(' ')}]`
  return isObject(value) ? `{${Object.values(value).map(show).join(' ')}}` : String(value)
}

const isTrue = (value: unknown): boolean =>
  Array.isArray(value) ? value.length > 0 : Boolean(value)

const asList = (value: unknown): unknown[] => {
  if (Array.isArray(value)) return value
  throw templateError(`${show(value)} is not a list`)
}

const printf = (format: unknown, ...values: unknown[]): string =>
  show(format).replace(/%(-?)(\d*)(?:\.(\d+))?(.)/g, (verb, left, width, precision, letter) => {
    if (letter === '%') return '%'
    if (!'sdvq'.includes(letter)) throw templateError(`printf ${verb} is not supported`)
    const text = show(values.shift()).slice(0, precision && Number(precision))
    const quoted = letter === 'q' ? JSON.stringify(text) : text
    return left ? quoted.padEnd(Number(width)) : quoted.padStart(Number(width))
  })

const FUNCTIONS: Readonly<Record<string, (...args: unknown[]) => unknown>> = {
  and: (...values) => values.find((value) => !isTrue(value)) ?? values.at(-1),
  or: (...values) => values.find(isTrue) ?? values.at(-1),
  not: (value) => !isTrue(value),
  eq: (value, ...others) => others.includes(value),
  ne: (a, b) => a !== b,
  gt: (a, b) => Number(a) > Number(b),
  lt: (a, b) => Number(a) < Number(b),
  index: (list, position) => {
    const item = asList(list)[Number(position)]
    if (item === undefined) throw templateError(`index ${show(position)} is out of range`)
    return item
  },
  len: (value) => (typeof value === 'string' ? value : asList(value)).length,
  json: (value) => JSON.stringify(value),
  join: (list, separator) => asList(list).map(show).join(show(separator)),
  split: (text, separator) => show(text).split(show(separator)),
  lower: (text) => show(text).toLowerCase(),
  upper: (text) => show(text).toUpperCase(),
  truncate: (text, length) => show(text).slice(0, Number(length)),
  printf,
  println: (...values) => `${values.map(show).join(' ')}\n`,
}

const readField = (value: unknown, name: string): unknown => {
  if (isObject(value) && Object.hasOwn(value, name)) return value[name]
  const known = isObject(value) ? `; there are: ${Object.keys(value).join(', ')}` : ''
  throw templateError(`no field ${name}${known}`)
}

/** A field that is a function, such as `.Label`, takes arguments too. */
const evaluateOperand = (operand: Operand, args: unknown[], dot: unknown): unknown => {
  if (operand.type === 'literal') return operand.value
  if (operand.type === 'function') {
    if (Object.hasOwn(FUNCTIONS, operand.name)) return FUNCTIONS[operand.name]!(...args)
    throw templateError(`the function ${operand.name} is not supported`)
  }
  const value = operand.path.reduce(readField, operand.of ? evaluate(operand.of, dot) : dot)
  return typeof value === 'function' ? value(...args) : value
}

const evaluate = (pipeline: Pipeline, dot: unknown): unknown =>
  pipeline.reduce<unknown[]>((piped, [head, ...operands]) => {
    const args = operands.map((operand) => evaluateOperand(operand, [], dot))
    return [evaluateOperand(head!, [...args, ...piped], dot)]
  }, [])[0]

const renderNode = (node: TemplateNode, dot: unknown): string => {
  if (node.type === 'text') return node.text
  const value = evaluate(node.pipeline, dot)
  if (node.type === 'print') return show(value)
  if (!isTrue(value)) return renderTemplate(node.otherwise, dot)
  const dots = node.type === 'range' ? asList(value) : [node.type === 'with' ? value : dot]
  return dots.map((item) => renderTemplate(node.body, item)).join('')
}

/** Renders a parsed template with `dot` as the current value. Throws CommandError `usage`. */
export const renderTemplate = (nodes: readonly TemplateNode[], dot: unknown): string =>
  nodes.map((node) => renderNode(node, dot)).join('')
