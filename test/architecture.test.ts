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
  network: 'lib drivers cluster',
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
    'lib drivers spec cluster events runtime scheduler:types views api api/client connect',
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

const sourceFiles = (folder: string): string[] =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).filter((file) =>
    /\.tsx?$/.test(file),
  )

type Import = { from: string; to: string; isType: boolean; isDynamic: boolean }

/** The imports of a file within src/; all paths are relative to src/. */
const readImports = (from: string): Import[] => {
  const source = readFileSync(join(ROOT, 'src', from), 'utf8')
  const statements = source.matchAll(/(?:import|export)\s+(type\s)?[^'"]*?from\s+'(\.[^']+)'/g)
  const calls = source.matchAll(/()import\('(\.[^']+)'\)/g)
  return [...statements, ...calls]
    .map(([text, type, path = '']) => ({
      from,
      to: relative('.', join(from, '..', path)),
      isType: Boolean(type),
      isDynamic: text.startsWith('import('),
    }))
    .filter(({ to }) => !to.startsWith('..'))
}

const findFolder = (folders: readonly string[], file: string): string | undefined =>
  folders.find((folder) => file.startsWith(`${folder}/`))

const describeImport = ({ from, to }: Import): string => `${from} imports ${to}`

describe('the architecture', () => {
  const layers = Object.keys(MAY_IMPORT)
  const sources = sourceFiles('src')
  const imports = sources.flatMap(readImports)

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

  test('has no import cycle between files, types included', () => {
    // A module that is loaded on demand, such as a command, closes no cycle.
    const eager = imports.filter(({ isDynamic }) => !isDynamic)
    const direct = new Map<string, string[]>()
    for (const { from, to } of eager) direct.set(from, [...(direct.get(from) ?? []), to])
    const reachable = (file: string, visited = new Set<string>()): Set<string> => {
      for (const to of direct.get(file) ?? []) if (!visited.has(to)) reachable(to, visited.add(to))
      return visited
    }
    const cyclic = eager.filter(({ from, to }) => reachable(to).has(from))
    assert.deepEqual(cyclic.map(describeImport), [])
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
    const unsafe = sources.filter((file) =>
      readFileSync(join(ROOT, 'src', file), 'utf8').includes('AbortSignal.timeout('),
    )
    assert.deepEqual(unsafe, [])
  })

  test(`has no file of more than ${MAX_LINES} lines`, () => {
    const long = ['src', 'test']
      .flatMap((folder) => sourceFiles(folder).map((file) => join(folder, file)))
      .filter((file) => readFileSync(join(ROOT, file), 'utf8').split('\n').length > MAX_LINES)
    assert.deepEqual(long, [])
  })
})
