import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { describe, test } from 'node:test'

const ROOT = resolve(import.meta.dirname, '..')

/**
 * The folders of src/, lowest first, each with what it may import. `:types` allows only
 * `import type`. docs/internals/architecture.md has the reasons.
 */
const LAYERS = {
  'api/client': '',
  lib: '',
  drivers: 'lib',
  spec: 'lib drivers:types',
  cluster: 'lib drivers:types',
  network: 'lib drivers spec cluster',
  events: 'lib spec cluster api/client:types',
  runtime: 'lib drivers spec network:types',
  scheduler: 'lib spec cluster:types network:types runtime:types',
  views: 'lib spec cluster network:types runtime:types scheduler api/client:types',
  policies: 'lib spec cluster:types scheduler views',
  history: 'cluster scheduler views',
  api: 'lib spec cluster events:types scheduler:types views history:types api/client',
  host: 'lib drivers:types spec cluster network events runtime scheduler views policies history api:types',
  agent:
    'lib drivers spec cluster network events runtime scheduler views policies history api host',
  connect: 'lib drivers spec cluster events:types runtime scheduler:types views api api/client',
  operations:
    'lib drivers spec cluster network events runtime scheduler:types views api api/client connect',
  dashboard:
    'lib drivers spec cluster scheduler:types views history api api/client connect operations',
  cli: 'lib drivers spec cluster events runtime scheduler:types views api api/client connect operations dashboard',
}
const MAY_IMPORT = Object.fromEntries(
  Object.entries(LAYERS).map(([layer, allowed]) => [layer, allowed.split(' ').filter(Boolean)]),
)

/** Folders that must not import each other: each output depends only on the catalog and endpoints. */
const OUTPUTS = [
  'network/dns',
  'network/hosts-file',
  'network/proxy',
  'events/files',
  'events/templates',
  'api',
]

const MAX_LINES = 300
const MAX_FUNCTION_LINES = 200
const FUNCTION =
  /^(?:export )?(?:const (\w+) = (?:async )?[(<]|(?:async )?function\*? (\w+)).*\n(?:(?:[ )}\]>].*)?\n)*/gm

const REGISTRY = 'cli/registry.ts'
/** The calls that open a connection to an engine, a node's API or Serf. */
const OPENS_TRANSPORT =
  /\b(connectDocker|openEndpoint|execSocket|createTransport|connectSerf|createPeerClient)\(/
const CHANGES_ENGINE =
  /\.(create|start|stop|kill|restart|rename|remove)(Container|Volume|Network|Image)\(/

/** Lower it with each removal. A commit that raises it says why. */
const MAX_SOURCE_LINES = 183_180

/** The files that may compare versions: the floor, and what upgrades or tells of an upgrade. */
const VERSION_AWARE =
  /^(spec\/versions|operations\/(upgrade|base-image|replace-node|doctor)|operations\/hosts\/host-node|operations\/up\/guards\/versions)/
/** What 1.18.0 does differently from this version. Each goes with the next floor. */
const CAPABILITY_CHECKS = [
  'operations/backup/open-worker.ts',
  'operations/hosts/lost/plan-removal.ts',
  'operations/up/guards/versions.ts',
  'scheduler/ingress/earlier-guards.ts',
]
const MIGRATION_HEADER = /^(?:\/\/|#) Up to (1\.0\.0|1\.1\.0|1\.9\.4|1\.18\.0)\. /

const sourceFiles = (folder: string): string[] =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).filter((file) =>
    /\.tsx?$/.test(file),
  )

const readSource = (file: string): string => readFileSync(join(ROOT, 'src', file), 'utf8')

type Import = { from: string; to: string; isType: boolean }

/** Static and dynamic imports. A path is relative to src/, and a package keeps its name. */
const readImports = (from: string): Import[] => {
  const source = readSource(from)
  const statements = source.matchAll(/^(?:import|export)\s+(type\s)?[\w\s{},*]*?from\s+'([^']+)'/gm)
  const calls = source.matchAll(/(typeof )?import\(\s*'([^']+)'/g)
  return [...statements, ...calls]
    .map(([, type, path = '']) => ({
      from,
      to: path.startsWith('.') ? relative('.', join(from, '..', path)) : path,
      isType: Boolean(type),
    }))
    .filter(({ to }) => !to.startsWith('..'))
}

/** The top-level functions of a file, which the formatter ends in the first column. */
const listFunctions = (file: string): { name: string; lines: number }[] =>
  [...readSource(file).matchAll(FUNCTION)].map(([text, name, generator]) => ({
    name: `${name ?? generator} in ${file}`,
    lines: text.trimEnd().split('\n').length,
  }))

const findFolder = (folders: readonly string[], file: string): string | undefined =>
  folders.find((folder) => file.startsWith(`${folder}/`))

const describeImport = ({ from, to }: Import): string => `${from} imports ${to}`

describe('the architecture', () => {
  const layers = Object.keys(MAY_IMPORT)
  const sources = sourceFiles('src')
  const allImports = sources.flatMap(readImports)
  const imports = allImports.filter(({ to }) => /\.tsx?$/.test(to))
  const importersOf = (module: string): string[] =>
    allImports.filter(({ to }) => to === module).map(({ from }) => from)
  const findMatches = (folders: readonly string[], pattern: RegExp): string[] =>
    sources.filter((file) => findFolder(folders, file) && pattern.test(readSource(file)))

  test('has only folders that the import table lists', () => {
    assert.deepEqual(
      sources.filter((file) => findFolder(layers, file) === undefined),
      [],
    )
    assert.ok(imports.length > 1_000)
  })

  test('lets a folder import only lower ones, so folders form no cycle', () => {
    const upwards = layers.flatMap((layer, level) =>
      (MAY_IMPORT[layer] ?? [])
        .filter((allowed) => !layers.slice(0, level).includes(allowed.replace(':types', '')))
        .map((allowed) => `${layer} may import ${allowed}`),
    )
    assert.deepEqual(upwards, [])
  })

  test('has only imports that the table allows', () => {
    const forbidden = imports.filter(({ from, to, isType }) => {
      const [importer = '', imported = ''] = [findFolder(layers, from), findFolder(layers, to)]
      const allowed = [importer, ...(MAY_IMPORT[importer] ?? [])]
      return !allowed.includes(imported) && !(isType && allowed.includes(`${imported}:types`))
    })
    assert.deepEqual(forbidden.map(describeImport), [])
  })

  test('has no import cycle between files, types and dynamic imports included', () => {
    // `serfnode completion` is a command that describes all commands.
    const edges = imports.filter(
      ({ from, to }) => !(from === REGISTRY && to === 'cli/commands/completion.ts'),
    )
    const direct = new Map<string, string[]>()
    for (const { from, to } of edges) direct.set(from, [...(direct.get(from) ?? []), to])
    const reachable = (file: string, visited = new Set<string>()): Set<string> => {
      for (const to of direct.get(file) ?? []) if (!visited.has(to)) reachable(to, visited.add(to))
      return visited
    }
    const cyclic = edges.filter(({ from, to }) => reachable(to).has(from))
    assert.deepEqual(cyclic.map(describeImport), [])
  })

  test('parses command lines only in cli/', () => {
    const folders = importersOf('commander').map((file) => findFolder(layers, file))
    assert.deepEqual([...new Set(folders)], ['cli'])
  })

  test('shows the registry of commands only to the entry point, the help and the completion', () => {
    const others = importersOf(REGISTRY).filter(
      (file) => !findFolder(['cli/help', 'cli/completion'], file),
    )
    assert.deepEqual(others, ['cli/run-cli.ts'])
  })

  test('leaves it to connect/ to open a transport for a command', () => {
    assert.deepEqual(findMatches(['cli', 'dashboard', 'operations'], OPENS_TRANSPORT), [])
    assert.notDeepEqual(findMatches(['connect'], OPENS_TRANSPORT), [])
  })

  test('leaves it to operations/ to change an engine for a command', () => {
    assert.deepEqual(findMatches(['cli', 'dashboard'], CHANGES_ENGINE), [])
    assert.notDeepEqual(findMatches(['operations'], CHANGES_ENGINE), [])
  })

  test('compares versions only for the floor and the upgrade', () => {
    const comparing = findMatches(layers, /\bisNewerVersion\(/)
    assert.deepEqual(
      comparing.filter((file) => !VERSION_AWARE.test(file)),
      [],
    )
    const asking = findMatches(layers, /\blacksCapability\(/)
    assert.deepEqual(
      asking.filter((file) => !file.includes('/migrations/')).sort(),
      CAPABILITY_CHECKS,
    )
  })

  test('has code for old versions only in migrations/, each file headed by the last one that stored its data', () => {
    const migrations = sources.filter((file) => file.includes('/migrations/'))
    assert.notDeepEqual(migrations, [])
    assert.deepEqual(
      migrations.filter((file) => !MIGRATION_HEADER.test(readSource(file))),
      [],
    )
    assert.deepEqual(
      sources.filter((file) => file.includes('/legacy/')),
      [],
    )
    assert.deepEqual(findMatches(layers, /for running hosts/), [])
  })

  test(`has at most ${MAX_SOURCE_LINES} lines of source`, () => {
    const lines = sources.reduce((sum, file) => sum + readSource(file).split('\n').length - 1, 0)
    assert.ok(lines <= MAX_SOURCE_LINES, `${lines} lines`)
  })

  test('has up in at most 20 files', () => {
    assert.ok(sourceFiles('src/operations/up').length <= 20)
  })

  test('keeps the outputs of the catalog independent of each other', () => {
    const coupled = imports.filter(({ from, to }) => {
      const [importer, imported] = [findFolder(OUTPUTS, from), findFolder(OUTPUTS, to)]
      return importer !== undefined && imported !== undefined && importer !== imported
    })
    assert.deepEqual(coupled.map(describeImport), [])
  })

  test('documents each output in a README with the same four sections', () => {
    for (const output of OUTPUTS) {
      const readme = readFileSync(join(ROOT, 'src', output, 'README.md'), 'utf8')
      for (const section of ['Name', 'Description', 'Settings', 'Examples']) {
        assert.match(readme, new RegExp(`^## ${section}`, 'm'), `${output}/README.md: ${section}`)
      }
    }
  })

  test('takes its deadlines from `deadlineSignal`, which survives a garbage collection', () => {
    assert.deepEqual(findMatches(layers, /AbortSignal\.timeout\(/), [])
  })

  test(`has no function of more than ${MAX_FUNCTION_LINES} lines`, () => {
    const functions = sources.flatMap(listFunctions)
    assert.ok(functions.some(({ lines }) => lines > 50))
    assert.deepEqual(
      functions.filter(({ lines }) => lines > MAX_FUNCTION_LINES),
      [],
    )
  })

  test(`has no file of more than ${MAX_LINES} lines`, () => {
    const long = ['src', 'test']
      .flatMap((folder) => sourceFiles(folder).map((file) => join(folder, file)))
      .filter((file) => readFileSync(join(ROOT, file), 'utf8').split('\n').length > MAX_LINES)
    assert.deepEqual(long, [])
  })
})
