import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { ConfigError, type ConfigProblem } from '../../spec/yaml/config-error.ts'
import { clientTypesPath, findInstalled } from './toolchain.ts'

const TIMEOUT_MS = 120_000

/**
 * Type-checks a project's TypeScript modules. Returns false if no compiler is installed. Throws
 * ConfigError with the position of each error.
 */
export const checkTypes = async (dir: string, modules: readonly string[]): Promise<boolean> => {
  const files = modules.filter((file) => /\.[mc]?ts$/.test(file))
  if (files.length === 0) return true
  const tools = findTools(dir)
  if (!tools) return false
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-types-'))
  try {
    const config = join(folder, 'tsconfig.json')
    await writeFile(config, JSON.stringify(createTsconfig(dir, files, tools)))
    const problems = parseCompilerOutput(await compile(tools.compiler, config, dir), dir)
    if (problems.length > 0) throw new ConfigError(problems)
    return true
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

type TypeScriptTools = { compiler: string; typeRoots: string[] }

const findTools = (dir: string): TypeScriptTools | undefined =>
  findInstalled(dir, (require) => {
    // Not bin/tsc: before 20.10, Node.js runs no ES module that lacks an extension.
    const compiler = join(dirname(require.resolve('typescript/package.json')), 'lib/tsc.js')
    const node = dirname(require.resolve('@types/node/package.json'))
    return existsSync(compiler) ? { compiler, typeRoots: [dirname(node)] } : undefined
  })

const createTsconfig = (dir: string, files: readonly string[], { typeRoots }: TypeScriptTools) => {
  const projectConfig = join(dir, 'tsconfig.json')
  const types = clientTypesPath()
  return {
    ...(existsSync(projectConfig) && { extends: projectConfig }),
    compilerOptions: {
      target: 'es2023',
      lib: ['es2023'],
      module: 'esnext',
      moduleResolution: 'bundler',
      strict: true,
      // The source must also run unbundled, where Node.js only strips types.
      erasableSyntaxOnly: true,
      verbatimModuleSyntax: true,
      allowImportingTsExtensions: true,
      resolveJsonModule: true,
      skipLibCheck: true,
      noEmit: true,
      composite: false,
      incremental: false,
      typeRoots,
      types: ['node'],
      ...(types !== undefined && { paths: { serfnode: [types] } }),
    },
    include: [],
    files: files.map((file) => join(dir, file)),
  }
}

const compile = (compiler: string, config: string, cwd: string): Promise<string> =>
  new Promise((resolve, reject) => {
    const args = [compiler, '--pretty', 'false', '-p', config]
    const options = { cwd, timeout: TIMEOUT_MS, maxBuffer: 16 * 1024 * 1024 }
    execFile(process.execPath, args, options, (error, stdout, stderr) => {
      // tsc exits with 1 or 2 when it reports errors.
      if (error && (typeof error.code !== 'number' || stdout === '')) {
        reject(new Error(`check the types: ${stderr || error.message}`, { cause: error }))
      } else resolve(stdout)
    })
  })

const parseCompilerOutput = (output: string, dir: string): ConfigProblem[] =>
  output.split('\n').flatMap((line): ConfigProblem[] => {
    const [, file, row, column, message = ''] =
      /^(.+?)\((\d+),(\d+)\): error (.*)$/.exec(line) ?? []
    if (file !== undefined) {
      const relativePath = relative(dir, resolve(dir, file))
      return [{ file: relativePath, line: Number(row), column: Number(column), message }]
    }
    const [, general] = /^error (.*)$/.exec(line) ?? []
    return general === undefined ? [] : [{ file: 'handlers', message: general }]
  })
