import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { openProject } from '../../../src/spec/compose/load/open-project.ts'
import {
  ConfigError,
  createDiagnostics,
  formatProblem,
} from '../../../src/spec/yaml/config-error.ts'

/** The problems of a project with these files, or else its warnings, one per line. */
const loadMessages = async (files: Record<string, string>): Promise<string[]> => {
  const diagnostics = createDiagnostics()
  try {
    await openProject({
      folder: '/app',
      env: {},
      home: '/root',
      diagnostics,
      readFile: async (path) => files[path.replace('/app/', '')],
    })
    diagnostics.throwIfAny()
  } catch (error) {
    assert.ok(error instanceof ConfigError)
    return error.problems.map((problem) => formatProblem(problem).replace('/app/', ''))
  }
  return diagnostics.warnings().map((warning) => `warning ${warning.replace('/app/', '')}`)
}

const braced = (inner: string): string => `$\{${inner}}`

const MISTAKES: [string, string, RegExp][] = [
  [
    'an unknown key',
    '  web: {image: a, port: ["80"]}',
    /^compose.yaml:2:19: services.web: unknown key "port"; did you mean "ports"/,
  ],
  [
    'a service without an image',
    '  web: {ports: ["80"]}',
    /^compose.yaml:2:8: services.web: expected image or build$/,
  ],
  [
    'a dependency on an unknown service',
    '  web: {image: a, depends_on: [db]}',
    /2:31: services.web.depends_on: db is not a service of this project$/,
  ],
  [
    'an undeclared volume',
    '  web: {image: a, volumes: ["data:/data"]}',
    /services.web.volumes: data is not defined in the top-level volumes$/,
  ],
  [
    'a limit that is set twice',
    '  web: {image: a, mem_limit: 64m, deploy: {resources: {limits: {memory: 32m}}}}',
    /2:30: services.web.mem_limit: differs from deploy.resources.limits.memory; keep one$/,
  ],
  [
    'an invalid port',
    '  web: {image: a, ports: ["80:http"]}',
    /2:27: services.web.ports\[0\]: found "80:http", expected a port such as 8080:80$/,
  ],
  [
    'a required variable that is unset',
    `  web: {image: "a:${braced('V:?say which')}"}`,
    /2:16: services.web.image: the variable V must be set: say which$/,
  ],
  [
    'an unclosed brace',
    `  web: {image: "a:${braced('V').slice(0, -1)}"}`,
    /2:16: services.web.image: found \$\{ that does not start a valid variable/,
  ],
  [
    'a dependency cycle',
    '  a: {image: a, depends_on: [b]}\n  b: {image: b, links: [a]}',
    /dependency cycle: a -> b -> a$/,
  ],
  [
    'a service that extends itself',
    '  a: {image: a, extends: a}',
    /services.a.extends: a extends itself$/,
  ],
  [
    'an invalid size',
    '  a: {image: a, mem_limit: much}',
    /found "much", expected a size such as 64m$/,
  ],
]

describe('a mistake in a Compose file', () => {
  for (const [what, services, expected] of MISTAKES) {
    test(`is reported with its position: ${what}`, async () => {
      const [first = ''] = await loadMessages({ 'compose.yaml': `services:\n${services}\n` })
      assert.match(first, expected)
    })
  }

  test('is reported in the extended or included file that contains it', async () => {
    const files = {
      'compose.yaml':
        'services: {a: {extends: {file: base.yaml, service: b}}}\ninclude: [more.yaml]\n',
      'base.yaml': `services:\n  b:\n    image: ${braced('')}\n`,
    }
    assert.deepEqual(await loadMessages(files), [
      'compose.yaml:2:11: include: no such file: /app/more.yaml',
      'base.yaml:3:12: services.b.image: found ${ that does not start a valid variable; for the literal text write $${',
    ])
  })

  test('is only a warning if it is an unset variable', async () => {
    const files = {
      'compose.yaml': `version: "3"\nservices:\n  a: {image: "a:${braced('TAG')}"}\n`,
    }
    assert.deepEqual(await loadMessages(files), [
      'warning compose.yaml:3:14: TAG is not set; using an empty string',
    ])
  })
})
