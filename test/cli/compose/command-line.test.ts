import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { applyGlobalOptions } from '../../../src/cli/compose/global-options.ts'
import { translateComposeLine } from '../../../src/cli/compose/translate-line.ts'
import { createProgress } from '../../../src/lib/terminal/progress.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { serfnode } from '../harness.ts'

const translate = async (line: string): Promise<string> =>
  (await translateComposeLine(line.split(' '))).join(' ')

describe('a command line of Compose', () => {
  const cases = {
    'has global options before the command, whose letters may mean something else after it': [
      '-f a.yml -fb.yml -p=shop logs -f web',
      'compose logs --file=a.yml --file=b.yml --project-name=shop --follow web',
    ],
    'may name the engine after compose, as an alias needs it': [
      '-p ps -H ssh://h2 ps',
      '-H ssh://h2 compose ps --project-name=ps',
    ],
    'may have the flags that Compose hides': [
      '--verbose --no-ansi --tlsverify=false --workdir /a --insecure-registry r --log-level info ps',
      '--tlsverify=false --log-level info compose ps --ansi=never --project-directory=/a',
    ],
    'may give a value to a flag': [
      'ps --orphans=false --all=false web -q=true',
      'compose ps --no-orphans web --quiet',
    ],
    'may use the hidden spellings of a flag, but not in the command of run': [
      'run --rm --volumes a:/a --labels=b=1 -e --labels web ls --volumes',
      'compose run --rm --volume=a:/a --label=b=1 --env=--labels web ls --volumes',
    ],
    'may join short options': ['logs -ftn 5', 'compose logs --follow --timestamps --tail=5'],
    'leaves the command of exec as it is': [
      'exec -T=false -e A=-f web ls -f --all=false',
      'compose exec --tty --env=A=-f web ls -f --all=false',
    ],
  }
  for (const [title, [line = '', expected]] of Object.entries(cases))
    test(title, async () => assert.equal(await translate(line), expected))
})

describe('serfnode compose', () => {
  const refusals = {
    '--dry-run ps': /--dry-run is not supported\n.*compose config/,
    'ps --dry-run': /--dry-run is not supported/,
    '--no-ansi --ansi always ps': /--no-ansi is an older spelling/,
    '--workdir a --project-directory b ps': /--workdir is an older spelling/,
    '--tlsverify=maybe ps': /expected true or false/,
    '--dry-run kill': /--dry-run is not supported/,
    'events --since 1m --until 2m': /--since must not be after --until/,
    'watch web': /compose watch is not supported\n.*up -d --build/,
    'ps --bogus': /unknown option '--bogus'/,
    '--bogus ps': /unknown option '--bogus'/,
    'ps --status up': /expected one of created, running/,
    'ps --all=maybe': /expected true or false/,
    'logs --index 2': /--index needs exactly one service/,
    'cp a:/x b:/y': /one side must be SERVICE:PATH/,
    '-f /nowhere/compose.yaml ps': /nowhere\/compose.yaml/,
    '-f': /a value must follow/,
    lgos: /Did you mean logs\?/,
  }
  for (const [line, expected] of Object.entries(refusals)) {
    test(`refuses ${line} with the exit code 1, before it connects`, async () => {
      const docker = () => assert.fail('it has connected')
      const { code, stdout, stderr } = await serfnode(['compose', ...line.split(' ')], { docker })
      assert.deepEqual([code, stdout], [1, ''])
      assert.match(stderr, expected)
    })
  }

  test('without a command prints its help and succeeds', async () => {
    const { code, stdout } = await serfnode(['compose'])
    assert.equal(code, 0)
    assert.match(stdout, /--project-name.*^ {2}ps /ms)
    assert.equal((await serfnode(['help', 'compose'])).stdout, stdout)
  })

  test('prints a version in the forms that scripts parse', async () => {
    const print = async (...words: string[]) => (await serfnode(['compose', ...words])).stdout
    const short = (await print('version', '--short')).trim()
    assert.match(short, /^\d+\.\d+\.\d+$/)
    assert.equal((await print('--version')).split(' ')[3], `v${short}`)
    assert.equal(JSON.parse(await print('version', '-f', 'json')).version, `v${short}`)
  })
})

describe('--ansi and --progress', () => {
  const showProgress = (options: object, env: NodeJS.ProcessEnv = {}): string => {
    let text = ''
    const write = (part: string): void => {
      text += part
    }
    const err = createScreen({ isTTY: true, write } as never, {})
    const context = applyGlobalOptions(options, { env, err, out: err } as never)
    createProgress(context.err).update('pulling')
    return text
  }

  test('change how a terminal shows progress', () => {
    assert.equal(showProgress({}), '\x1b[2mpulling\x1b[0m')
    assert.equal(showProgress({ ansi: 'never' }), 'pulling\n')
    assert.equal(showProgress({ progress: 'plain' }), 'pulling\n')
    assert.equal(showProgress({}, { COMPOSE_PROGRESS: 'quiet' }), '')
  })
})

describe('--progress json', () => {
  const readRecords = async (line: string, env = {}) => {
    const stdin = 'services: {web: {image: web$UNSET}}'
    const docker = () => assert.fail('it has connected')
    const { stderr } = await serfnode(['compose', ...line.split(' ')], { env, stdin, docker })
    return stderr
      .trim()
      .split('\n')
      .map((text) => JSON.parse(text))
  }

  for (const line of ['-f /nowhere ps', 'ps --bogus', 'ps --all=maybe', 'watch', 'lgos']) {
    test(`prints the error of ${line} as one record`, async () => {
      const [{ error, message }] = await readRecords(`--progress json ${line}`)
      assert.equal(error, true)
      assert.doesNotMatch(message, /^error:/)
    })
  }

  test('prints warnings as records without colours, by flag or by variable', async () => {
    const line = '--ansi always -p shop -f - config -q'
    for (const [{ level, msg }] of [
      await readRecords(`${line} --progress json`),
      await readRecords(line, { COMPOSE_PROGRESS: 'json' }),
    ]) {
      assert.equal(level, 'warning')
      assert.match(msg, /UNSET/)
    }
  })

  test('is off if the flag overrides the variable, or belongs to the command of exec', async () => {
    await assert.rejects(
      readRecords('--progress plain watch', { COMPOSE_PROGRESS: 'json' }),
      SyntaxError,
    )
    await assert.rejects(readRecords('-f /nowhere exec web tool --progress=json'), SyntaxError)
  })
})
