// Finds the guards of a file by their syntax alone: each condition, each `true` and `false`, and each
// call of a check. docs/internals/mutation-testing.md has the rule.
import { createHash } from 'node:crypto'
import * as ts from 'typescript/unstable/ast'
import { createVirtualFileSystem } from 'typescript/unstable/fs'
import { API } from 'typescript/unstable/sync'

/** `value` is replaced by `forced`, a `predicate` always returns it, and a `call` is dropped. */
type Change = { type: 'value' | 'predicate' | 'call'; forced: boolean }

export type Mutant = Change & {
  /** Changes with the text of the file, so that an edit leaves no outdated verdict. */
  id: string
  path: string
  line: number
  start: number
  end: number
  code: string
  /** Outside any function, so it is evaluated once in a process. */
  isAtLoad: boolean
}

const COMPARISONS = ['===', '!==', '<', '<=', '>', '>=', 'in', 'instanceof']
const TAKES_PREDICATE = /\.(filter|some|every|find|findLast|findIndex|findLastIndex)$/
const IS_PREDICATE = /(^|\.)(some|every|includes|has|test|(starts|ends)With|(is|has)[A-Z]\w*)$/
const IS_CHECK =
  /(^|\.)((assert|check|confirm|guard|refuse|require|validate|verify)([A-Z]\w*)?|(reject|throwIf)[A-Z]\w*)$/

export const findMutants = (paths: string[], read: (path: string) => string): Mutant[] => {
  const fs = createVirtualFileSystem({
    '/tsconfig.json': JSON.stringify({ compilerOptions: { noLib: true, noResolve: true } }),
    ...Object.fromEntries(paths.map((path) => [`/${path}`, read(path)])),
  })
  const api = new API({ cwd: '/', fs })
  try {
    const { program } = api.updateSnapshot({ openProjects: ['/tsconfig.json'] }).getProjects()[0]!
    return paths.flatMap((path) => findInFile(program.getSourceFile(`/${path}`)!, path))
  } finally {
    api.close()
  }
}

export const describeMutant = ({ type, code, forced }: Mutant): string =>
  `${code} -> ${type === 'call' ? 'dropped' : forced}`

const findInFile = (file: ts.SourceFile, path: string): Mutant[] => {
  const version = createHash('sha256').update(file.text).digest('hex').slice(0, 16)
  const found: Mutant[] = []
  const visit = (node: ts.Node): void => {
    for (const change of listChanges(node)) {
      const [start, end] = [node.getStart(), node.end]
      const shown = isLiteral(node) && !ts.isBinaryExpression(node.parent) ? node.parent : node
      found.push({
        ...change,
        id: [path, version, start, end, change.type, change.forced].join(' '),
        path,
        line: file.text.slice(0, start).split('\n').length,
        start,
        end,
        code: shown.getText().replace(/\s+/g, ' '),
        isAtLoad: !enclosingFunction(node),
      })
    }
    node.forEachChild(visit)
  }
  file.forEachChild(visit)
  return found
}

const listChanges = (node: ts.Node): Change[] => {
  if (isLiteral(node)) {
    const forced = node.kind === ts.SyntaxKind.FalseKeyword
    return ts.isLiteralTypeNode(node.parent) ? [] : [{ type: 'value', forced }]
  }
  if (isCheckCall(node)) return [{ type: 'call', forced: false }]
  if (isPredicateArgument(node) && !ts.isArrowFunction(node)) {
    return [true, false].map((forced) => ({ type: 'predicate', forced }))
  }
  return forcedValues(node).map((forced) => ({ type: 'value', forced }))
}

const isLiteral = ({ kind }: ts.Node): boolean =>
  kind === ts.SyntaxKind.TrueKeyword || kind === ts.SyntaxKind.FalseKeyword

/** A statement such as `await assertUnused(volume)`, whose result nothing needs. */
const isCheckCall = (node: ts.Node): boolean => {
  const call = ts.isAwaitExpression(node) ? node.expression : node
  return (
    ts.isExpressionStatement(node.parent) &&
    ts.isCallExpression(call) &&
    IS_CHECK.test(call.expression.getText())
  )
}

const isPredicateArgument = (node: ts.Node): boolean =>
  ts.isCallExpression(node.parent) &&
  node.parent.arguments[0] === node &&
  TAKES_PREDICATE.test(node.parent.expression.getText())

const enclosingFunction = ({ parent }: ts.Node): ts.Node | undefined => {
  if (ts.isSourceFile(parent)) return undefined
  const isFunction =
    ts.isArrowFunction(parent) ||
    ts.isFunctionExpression(parent) ||
    ts.isFunctionDeclaration(parent) ||
    ts.isMethodDeclaration(parent) ||
    ts.isConstructorDeclaration(parent) ||
    ts.isGetAccessorDeclaration(parent)
  return isFunction ? parent : enclosingFunction(parent)
}

const operatorOf = (node: ts.Node): string =>
  ts.isBinaryExpression(node) ? node.operatorToken.getText() : ''

const isChain = (node: ts.Node): boolean => ['&&', '||'].includes(operatorOf(node))

const isNegation = (node: ts.Node): boolean =>
  ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken

const withParentheses = (node: ts.Node): ts.Node =>
  ts.isParenthesizedExpression(node.parent) ? withParentheses(node.parent) : node

/** In a chain of `&&` or `||`, each operand is dropped in turn, and the whole gets the other value. */
const forcedValues = (node: ts.Node): boolean[] => {
  // A promise is always truthy, so the mutant replaces what `await` gives.
  if (ts.isParenthesizedExpression(node) || ts.isAwaitExpression(node.parent)) return []
  if (!isTested(node) && !isBoolean(node)) return []
  const { parent } = withParentheses(node)
  if (isNegation(parent)) return []
  if (!isChain(parent)) return isChain(node) ? [operatorOf(node) === '||'] : [true, false]
  return operatorOf(node) === operatorOf(parent) ? [] : [operatorOf(parent) === '&&']
}

const isBoolean = (node: ts.Node): boolean => {
  if (ts.isParenthesizedExpression(node) || ts.isAwaitExpression(node))
    return isBoolean(node.expression)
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
    return isPredicateArgument(parent)
  }
  if (ts.isReturnStatement(parent)) return isPredicateArgument(enclosingFunction(parent)!)
  return isNegation(parent)
}
