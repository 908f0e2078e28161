// A mutant forces one condition to true or to false. In a chain of `&&` or `||`, each operand is
// dropped in turn, and the whole chain is forced to the other value.
import * as ts from 'typescript/unstable/ast'
import { createVirtualFileSystem } from 'typescript/unstable/fs'
import { API } from 'typescript/unstable/sync'
import { SetupError } from '../setup/errors.ts'
import type { GuardFile } from './guard-lists.ts'

export type Mutant = {
  /** Stays the same when the condition moves to another line. */
  id: string
  path: string
  line: number
  start: number
  end: number
  condition: string
  forced: boolean
}

const COMPARISONS = ['===', '!==', '<', '<=', '>', '>=', 'in', 'instanceof']
const TAKES_PREDICATE = /\.(filter|some|every|find|findLast|findIndex)$/
const IS_PREDICATE = /(^|\.)(some|every|includes|has|test|(starts|ends)With|(is|has)[A-Z]\w*)$/

/** Throws SetupError `bad_usage` if a listed file or function has no condition, or is missing. */
export const findMutants = (guards: GuardFile[], read: (path: string) => string): Mutant[] => {
  const fs = createVirtualFileSystem({
    '/tsconfig.json': JSON.stringify({ compilerOptions: { noLib: true, noResolve: true } }),
    ...Object.fromEntries(guards.map(({ path }) => [`/${path}`, read(path)])),
  })
  const api = new API({ cwd: '/', fs })
  try {
    const { program } = api.updateSnapshot({ openProjects: ['/tsconfig.json'] }).getProjects()[0]!
    const mutants = guards.flatMap((guard) =>
      findInFile(program.getSourceFile(`/${guard.path}`)!, guard),
    )
    return [...new Map(mutants.map((mutant) => [mutant.id, mutant])).values()]
  } finally {
    api.close()
  }
}

const findInFile = (file: ts.SourceFile, { path, functions }: GuardFile): Mutant[] => {
  const found: (Mutant & { scope: string[] })[] = []
  const visit = (node: ts.Node, outer: string[]): void => {
    const scope = isDeclaration(node) && node.name ? [...outer, node.name.getText()] : outer
    for (const forced of forcedValues(node)) {
      const [start, end] = [node.getStart(), node.end]
      const condition = node.getText().replace(/\s+/g, ' ')
      const line = file.text.slice(0, start).split('\n').length
      const name = `${path} ${scope[0]} ${condition} ${forced} #`
      const id = name + found.filter((other) => other.id.startsWith(name)).length
      found.push({ id, path, line, start, end, condition, forced, scope })
    }
    node.forEachChild((child) => visit(child, scope))
  }
  visit(file, [])
  const missing = functions.filter((name) => !found.some(({ scope }) => scope.includes(name)))
  if (missing.length > 0 || found.length === 0) {
    const guard = [path, ...missing].join(' ')
    throw new SetupError('bad_usage', `no condition in ${guard}: correct scripts/mutate/guards`)
  }
  if (functions.length === 0) return found
  return found.filter(({ scope }) => functions.some((name) => scope.includes(name)))
}

const isDeclaration = (node: ts.Node) =>
  ts.isVariableDeclaration(node) ||
  ts.isFunctionDeclaration(node) ||
  ts.isMethodDeclaration(node) ||
  ts.isPropertyAssignment(node)

const operatorOf = (node: ts.Node): string =>
  ts.isBinaryExpression(node) ? node.operatorToken.getText() : ''

const isChain = (node: ts.Node): boolean => ['&&', '||'].includes(operatorOf(node))

const isNegation = (node: ts.Node): boolean =>
  ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken

const withParentheses = (node: ts.Node): ts.Node =>
  ts.isParenthesizedExpression(node.parent) ? withParentheses(node.parent) : node

const forcedValues = (node: ts.Node): boolean[] => {
  if (ts.isSourceFile(node) || ts.isParenthesizedExpression(node)) return []
  if (!isTested(node) && !isBoolean(node)) return []
  const { parent } = withParentheses(node)
  if (isNegation(parent)) return []
  if (!isChain(parent)) return isChain(node) ? [operatorOf(node) === '||'] : [true, false]
  return operatorOf(node) === operatorOf(parent) ? [] : [operatorOf(parent) === '&&']
}

const isBoolean = (node: ts.Node): boolean => {
  if (ts.isParenthesizedExpression(node)) return isBoolean(node.expression)
  if (ts.isCallExpression(node)) return IS_PREDICATE.test(node.expression.getText())
  if (ts.isBinaryExpression(node) && isChain(node)) return isBoolean(node.right)
  return isNegation(node) || COMPARISONS.includes(operatorOf(node))
}

/** Whether only the truth of the value matters where it stands. */
const isTested = (inner: ts.Node): boolean => {
  const node = withParentheses(inner)
  const { parent } = node
  if (ts.isIfStatement(parent)) return parent.expression === node
  if (ts.isConditionalExpression(parent)) return parent.condition === node
  if (ts.isBinaryExpression(parent) && isChain(parent)) {
    if (parent.left === node && operatorOf(parent) === '&&') return true
    return parent.operatorToken !== node && (isTested(parent) || isBoolean(parent))
  }
  if (ts.isArrowFunction(parent) && parent.body === node && !ts.isBlock(node)) {
    const call = parent.parent
    return ts.isCallExpression(call) && TAKES_PREDICATE.test(call.expression.getText())
  }
  return isNegation(parent)
}
