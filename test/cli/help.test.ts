import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { HELP_GROUPS } from '../../src/cli/help/groups.ts'
import { ALIASES, COMMANDS } from '../../src/cli/registry.ts'
import { serfnode } from './harness.ts'

const READ_COMMANDS = [
  'validate',
  'members',
  'status',
  'ps',
  'logs',
  'query',
  'token',
  'gc',
  'version',
  'host ls',
  'context ls',
]
const names = Object.keys(COMMANDS)
const currentNames = names.filter((name) => !Object.hasOwn(ALIASES, name))
/** The overview has one entry for all commands of `compose`. */
const overviewNames = [...currentNames.filter((name) => !name.startsWith('compose ')), 'compose']

describe('serfnode --help', () => {
  test('fits into 45 lines of 80 columns, in groups', async () => {
    const { code, stdout } = await serfnode(['--help'])
    assert.equal(code, 0)
    const lines = stdout.trimEnd().split('\n')
    assert.ok(lines.length <= 45, `${lines.length} lines`)
    for (const line of lines) assert.ok(line.length <= 80, line)
    assert.match(stdout, /^Apps:$.*^Hosts:$.*^Node images:$.*^Inspection:$/ms)
    assert.equal((await serfnode(['help'])).stdout, stdout)
  })

  test('has each command in exactly one group', () => {
    const grouped = HELP_GROUPS.flatMap(({ rows }) => rows.flatMap(([commands]) => commands))
    assert.deepEqual(grouped.toSorted(), overviewNames.toSorted())
  })

  test('is printed with all commands, as a usage error, if there is no command', async () => {
    const { code, stdout, stderr } = await serfnode([])
    assert.deepEqual([code, stdout], [2, ''])
    for (const name of overviewNames) {
      // Subcommands share their first word: `host add|rm`.
      const words = name.replace(' ', ' ([a-z]+[|])*')
      assert.match(stderr, new RegExp(`(^ {2}|, )${words}([,|]| {2})`, 'm'))
    }
    for (const [alias, name] of Object.entries(ALIASES))
      assert.ok(stderr.includes(`${alias} (${name})`))
  })

  test('points to the help topic that lists the variables', async () => {
    assert.match((await serfnode(['--help'])).stdout, /serfnode help environment/)
    const { code, stdout } = await serfnode(['help', 'environment'])
    assert.equal(code, 0)
    for (const name of ['DOCKER_HOST', 'PEER', 'SERFNODE_TOKEN_FILE'])
      assert.match(stdout, new RegExp(`^ {2}${name} `, 'm'))
  })
})

describe('the help of a command', () => {
  for (const name of names) {
    test(`${name} has a help with an example`, async () => {
      const words = name.split(' ')
      const { code, stdout, stderr } = await serfnode([...words, '--help'])
      assert.deepEqual([code, stderr], [0, ''])
      assert.match(stdout, new RegExp(`^Usage: serfnode ${name} `))
      assert.match(stdout, new RegExp(`Examples:\n(.*\n)*.*\\bserfnode ${ALIASES[name] ?? name}`))
      assert.equal((await serfnode(['help', ...words])).stdout, stdout)
    })
  }

  for (const name of READ_COMMANDS) {
    test(`${name} has --json`, async () => {
      assert.match((await serfnode([...name.split(' '), '--help'])).stdout, /--json/)
    })
  }

  test('host without a subcommand lists them, and suggests one for a typo', async () => {
    const { code, stderr } = await serfnode(['host'])
    assert.equal(code, 2)
    for (const name of ['ls', 'add', 'rm', 'drain', 'undrain', 'label'])
      assert.match(stderr, new RegExp(`^ {2}${name} `, 'm'))
    assert.equal((await serfnode(['help', 'host'])).stdout, stderr)
    assert.match((await serfnode(['host', 'drian'])).stderr, /Did you mean drain\?/)
  })
})
