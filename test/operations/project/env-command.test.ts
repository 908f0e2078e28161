import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { requireProject } from '../../../src/operations/project/find-project.ts'
import { runEnvCommand } from '../../../src/operations/project/run-env-command.ts'
import { createWorkspace } from '../../cli/config/layouts/layout.ts'
import { serfnode } from '../../cli/harness.ts'

const SECRET = 'correct-horse'
const PRINT = "[sh, -c, 'touch ran; cat output']"
const NO_ENGINE = 'this test has no engine'

type Setup = {
  command?: string
  output?: string
  /** Keys of the service `web`. */
  web?: string
  /** Further top-level keys. */
  rest?: string
  files?: Record<string, string>
  env?: Record<string, string>
}

const open = async (t: TestContext, setup: Setup = {}) => {
  const { command = PRINT, output = `PW=${SECRET}\n`, rest = '' } = setup
  const { web = `environment: {PW: "\${PW:?}"}` } = setup
  const file = `x-serfnode:\n  env_command: ${command}\nservices:\n  web: {image: a, ${web}}\n${rest}`
  const workspace = await createWorkspace(t, {
    files: { 'compose.yaml': file, output, 'sub/keep': '', ...setup.files },
    env: { PATH: process.env['PATH'] ?? '', ...setup.env },
  })
  let messages = ''
  const write = (text: string): void => {
    messages += text
  }
  const context = {
    // Not the project's folder, in which the command must run.
    cwd: join(workspace.cwd, 'sub'),
    env: workspace.env,
    err: createScreen({ write } as never, {}),
    stdin: Readable.from([]),
    docker: () => Promise.reject(new Error(NO_ENGINE)),
    signal: AbortSignal.timeout(600_000),
  }
  const { cwd, env, docker } = context
  return {
    context,
    messages: () => messages,
    hasRun: () => existsSync(join(workspace.cwd, 'ran')),
    load: () => requireProject({}, context, 'up', { runsEnvCommand: true }),
    cli: (line: string) => serfnode(line.split(' '), { cwd, env, docker }),
  }
}

describe('the variables of env_command', () => {
  test('are below those of the shell, and above those of .env, which can use them', async (t) => {
    const { load, messages } = await open(t, {
      web: 'environment: [A, B, C, URL], env_file: app.env',
      output: 'A=output\nB=output\n',
      files: { '.env': `A=file\nB=file\nC=file\nURL=db/\${B:?}`, 'app.env': `D=\${B:?}` },
      env: { A: 'shell' },
    })
    const expected = { A: 'shell', B: 'output', C: 'file', URL: 'db/output', D: 'output' }
    assert.deepEqual((await load()).services['web']?.environment, expected)
    assert.match(messages(), /^running sh, the env_command of \S+compose.yaml\n$/)
  })

  test('come from the command of the last file, which may use variables', async (t) => {
    const override = `x-serfnode: {env_command: [cat, "\${STAGE}.env"]}`
    const files = { 'compose.override.yaml': override, '.env': 'STAGE=b', 'b.env': 'PW=b' }
    const { load, hasRun } = await open(t, { files })
    assert.deepEqual((await load()).services['web']?.environment, { PW: 'b' })
    assert.equal(hasRun(), false)
  })

  test('are masked in later messages, also in JSON', async (t) => {
    const { load, context, messages } = await open(t, { output: `PW='a"bcdef\nghijkl'\nN=1` })
    await load()
    context.err.line(`1 a"bcdef ${JSON.stringify('a"bcdef')} ghijkl`)
    assert.match(messages(), /\n1 \*\*\* "\*\*\*" \*\*\*\n$/)
  })

  test('an empty command is none, so a required variable is required', async (t) => {
    const { cli } = await open(t, { command: `\${COMMAND:-}` })
    assert.match((await cli('config')).stderr, /the variable PW must be set\n$/)
  })

  test('the command of an included file is not run', async (t) => {
    const other = `x-serfnode: {env_command: ${PRINT}}`
    const { load, hasRun, messages } = await open(t, {
      command: 'null',
      web: '',
      rest: 'include: [other.yaml]',
      files: { 'other.yaml': other },
    })
    await load()
    assert.equal(hasRun(), false)
    assert.match(messages(), /other.yaml:1:\d+: .* of an included file is not run/)
  })
})

describe('which commands run env_command', () => {
  const RUNNING = [
    'up',
    'serfnode up',
    'compose up -d',
    'compose create',
    'compose run web',
    'compose scale web=2',
  ]
  for (const line of RUNNING) {
    test(`${line} does`, async (t) => {
      const { cli, hasRun } = await open(t)
      assert.match((await cli(line)).stderr, new RegExp(NO_ENGINE))
      assert.ok(hasRun())
    })
  }

  const OTHERS = ['up --dry-run', 'compose up --dry-run', 'down -v', 'compose pull', 'compose ps']
  for (const line of [...OTHERS, 'ps', 'logs web', 'restart web', 'compose build']) {
    test(`${line} does not, and misses no required variable`, async (t) => {
      const { cli, hasRun } = await open(t)
      const { stderr } = await cli(line)
      assert.match(stderr, new RegExp(NO_ENGINE))
      assert.equal(/env_command was not run/.test(stderr), line.includes('--dry-run'))
      assert.equal(hasRun(), false)
    })
  }

  const BUILDS: [build: string, runs: boolean][] = [
    [`{args: {A: "\${PW:-x}"}}`, true],
    ['{args: [PW]}', true],
    ['{args: {PW: }}', true],
    ['{secrets: [pw]}', true],
    [`{args: {A: b, C: "\${IN_SHELL}"}}`, false],
  ]
  for (const [build, runs] of BUILDS) {
    test(`compose build ${runs ? 'does' : 'does not'} for ${build}`, async (t) => {
      const rest = 'secrets: {pw: {environment: PW}}'
      const { cli, hasRun } = await open(t, { web: `build: ${build}`, rest, env: { IN_SHELL: '' } })
      await cli('compose build')
      assert.equal(hasRun(), runs)
    })
  }

  test('config shows placeholders, and accepts them for any type', async (t) => {
    const { cli, hasRun } = await open(t, {
      web: `environment: {PW: "\${PW:?}", U: $URL}, ports: ["\${PORT:?}:80"], mem_limit: $MEMORY, x-serfnode: {ingress: {url: "\${SITE:?}"}}`,
      files: { '.env': `URL=db/\${PW:?}` },
    })
    const { code, stdout, stderr } = await cli('config --format json')
    assert.match(stderr, /^warning: x-serfnode.env_command was not run.*\n$/)
    assert.deepEqual(JSON.parse(stdout).services.web.environment, {
      PW: `$\${PW}`,
      U: `db/$\${PW}`,
    })
    assert.deepEqual([code, hasRun()], [0, false])
  })

  test('config still finds the other mistakes', async (t) => {
    const { cli } = await open(t, {
      web: `ports: ["\${PORT:?}:80"], mem_limit: $M`,
      env: { M: 'much' },
    })
    assert.match((await cli('config')).stderr, /^\S+ services.web.mem_limit: found "much".*\n$/)
  })

  test('config still checks references', async (t) => {
    const { cli } = await open(t, { web: 'secrets: [missing]' })
    assert.match((await cli('config')).stderr, /services.web.secrets.*missing/)
  })

  test('a required variable in a name stays required, and nothing is run', async (t) => {
    const { cli, hasRun } = await open(t, { rest: `name: \${PW:?}` })
    for (const line of ['down -v', 'up'])
      assert.match((await cli(line)).stderr, /name: the variable PW must be set; .*in \.env/)
    assert.equal(hasRun(), false)
  })
})

describe('up stops before it asks the engine, and quotes no output, if', () => {
  const FROM_COMMAND = /: (PW|VIA) comes from the command; commands such as down need/
  const CASES: Record<string, [Setup, RegExp]> = {
    'the command fails after some output': [
      { command: "[sh, -c, 'cat output; exit 3']" },
      /compose.yaml:2:16: x-serfnode.env_command: sh exited with 3/,
    ],
    'it is killed': [{ command: "[sh, -c, 'cat output; kill $$$$']" }, /ended by SIGTERM/],
    'it does not exist': [{ command: 'no-such-program' }, /is not installed/],
    'it is no program': [{ command: './output' }, /cannot be run: EACCES/],
    'it has no name': [{ command: '["", a]' }, /name of the program is empty/],
    'it is a map': [{ command: '{a: b}' }, /found a map/],
    'it needs a shell': [{ command: 'cat output | sort' }, /no shell runs it/],
    'it prints without end': [{ command: `yes PW=${SECRET}` }, /more than 1 MiB/],
    'it prints nothing': [{ output: '' }, /printed no variable/],
    'it prints only a password': [{ output: SECRET }, /printed no variable/],
    'a quote is not closed': [
      { output: `A=1\nPW="${SECRET}` },
      /line 2 of its output: expected NAME=value/,
    ],
    'a password has a $': [{ output: `PW=a$${SECRET}` }, /line 1 .* single quotes/],
    'a password looks required': [{ output: `PW=\${horse?${SECRET}}` }, /single quotes/],
    'it sets a setting': [{ output: `PW=a\nCOMPOSE_FILE=${SECRET}` }, /a COMPOSE_ variable/],
    '.env makes a setting of it': [
      { files: { '.env': `COMPOSE_PROJECT_NAME=\${PW:-a}` } },
      /a COMPOSE_ variable/,
    ],
    'it lacks a required variable': [{ output: 'A=1' }, /PW must be set/],
    'a value is not valid': [
      { web: 'mem_limit: $PW', output: 'PW=horse' },
      /services.web.mem_limit: the value with the output of env_command is not valid, expected /,
    ],
    'a part of a value is not valid': [{ web: 'ports: [$PW]', output: 'PW=1:horse' }, /not valid/],
    'it names the project': [{ rest: `name: \${PW:-a}` }, FROM_COMMAND],
    'it names the cluster': [{ command: `${PRINT}\n  cluster: \${PW:-}` }, FROM_COMMAND],
    'it sets a setting that the shell has too': [
      { output: 'PW=a\nCOMPOSE_ANSI=never', env: { COMPOSE_ANSI: 'never' } },
      /a COMPOSE_ variable/,
    ],
    'it names an include': [{ rest: `include: ["\${PW:-sub/keep}"]` }, FROM_COMMAND],
    'it names a mount': [{ web: `volumes: ["/\${PW:-a}:/data"]` }, FROM_COMMAND],
    'it names the file of a secret': [{ rest: `secrets: {a: {file: "\${PW:-a}"}}` }, FROM_COMMAND],
    'it names a volume through .env': [
      { rest: 'volumes: {data: {name: $VIA}}', files: { '.env': `VIA=\${PW:-a}` } },
      FROM_COMMAND,
    ],
  }
  for (const [title, [setup, message]] of Object.entries(CASES)) {
    test(title, async (t) => {
      const { code, stdout, stderr } = await (await open(t, setup)).cli('up')
      assert.match(stderr, message)
      assert.doesNotMatch(stdout + stderr, /horse/)
      assert.equal(code, 2)
    })
  }

  test('it does not end in time', async (t) => {
    const { context } = await open(t)
    const command = { words: ['sleep', '600'], directory: context.cwd, at: { file: 'a' } }
    await assert.rejects(runEnvCommand(command, context, 50), /sleep did not end within 0.05 s/)
  })
})
