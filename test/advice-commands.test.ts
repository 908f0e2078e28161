// A command inside a sentence would go to the default engine, whichever cluster the user addressed.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { findScope } from '../src/cli/clusters/command-scopes.ts'
import { COMMANDS } from '../src/cli/registry.ts'

const SRC = new URL('../src/', import.meta.url)

/** By path or its start: why a command may stand in a sentence there. */
const EXEMPT = {
  'cli/help/': 'help',
  'cli/completion/': 'shell completion',
  'api/routes/': 'the description of the API',
  'api/schema/': 'the description of the API',
  'agent/host-probe/main.ts': 'the title of a process',
  'cli/commands/inspect/top.ts': 'the title of a screen',
  'dashboard/browser/requests.ts': 'the name of the running command',
  'dashboard/browser/summary.tsx': 'the name of the running command',
  'cluster/keys/keyring-tracker.ts': "the node's log",
  'runtime/replicas/drain.ts': "the node's log",
  'spec/node-file/load-settings.ts': "the node's log",
  'agent/node/state-files.ts': "the node's log",
  'runtime/reconciler/status-log.ts': "the node's log",
  'cli/commands/inspect/open.ts': "a line for the host's own shell",
  'cli/commands/node/init.ts': 'the command addresses no cluster',
}

const NOT_ADVICE = [
  /^\s*(\/\/|\/?\*).*$/gm,
  // The help of a command.
  /^ {2}(description|examples):(.*\n)+?(?= {2}\w+[:,(]|\})/gm,
  /\b(option|argument)\(\s*'[^']*',\s*(['"`]).*\2/g,
  // The name of a command, in quotes.
  /(?<=')[^'\n]*(["`])serfnode [a-z -]+\1/g,
  /\bcommand(:| =)\s+(['`])serfnode /g,
]

const isForCluster = (words: string): boolean => {
  const [first = '', second] = words.split(' ')
  const scopes = [first, `${first} ${second}`].map((name) => findScope(name, {}))
  const isOther = scopes.some((scope) => scope === 'none' || scope === 'machine')
  const isCommand = Object.keys(COMMANDS).some((name) => name.split(' ')[0] === first)
  return (isCommand || first === 'compose') && !isOther && !words.startsWith('host add --new')
}

const findCommands = (source: string): string[] =>
  [
    ...NOT_ADVICE.reduce((text, pattern) => text.replace(pattern, ''), source).matchAll(
      /(?<![\w/.-])serfnode ([a-z-]+(?: [a-z-]+){0,2})/g,
    ),
  ].flatMap(([line, words = '']) => (isForCluster(words) ? line : []))

const searchSources = (find: (source: string) => string[]): string[] =>
  readdirSync(SRC, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.tsx?$/.test(path))
    .filter((path) => !Object.keys(EXEMPT).some((start) => path.startsWith(start)))
    .flatMap((path) =>
      find(readFileSync(new URL(path, SRC), 'utf8')).map((line) => `${path}: ${line}`),
    )

test('a command for the cluster is a step, and is in no sentence', () => {
  assert.deepEqual(searchSources(findCommands), [])
})

test('the search finds a command in a sentence, and none in a step', () => {
  assert.deepEqual(findCommands("hint: 'if it is gone: serfnode host rm h1'"), [
    'serfnode host rm h',
  ])
  assert.deepEqual(findCommands("{ text: 'if it is gone', command: 'serfnode host rm h1' }"), [])
})

const DOCKER_CHANGE =
  /\bdocker ((?!context)\S+ (create|rm|disconnect)|rm|stop|start|restart|unpause)\b/
const MACHINE =
  /\b[oO]n (\$\{|(this|that|its|their|the) (host|machine|server)|one of)|\bthere[`',:]/

const findUnplacedDockerCommands = (source: string): string[] =>
  NOT_ADVICE.reduce((text, pattern) => text.replace(pattern, ''), source)
    .split('\n')
    .filter((line) => DOCKER_CHANGE.test(line) && !MACHINE.test(line))

// It gets no -c or -H, so on a laptop it would change the laptop's own engine.
test('advice to change something with docker names the machine', () => {
  const found = searchSources(findUnplacedDockerCommands)
  // Its sentence, which names the machine, is some lines further down.
  assert.deepEqual(
    found.filter((line) => !line.startsWith('operations/hosts/leave/kept-data.ts')),
    [],
  )
  assert.equal(findUnplacedDockerCommands("'delete it: docker volume rm data'").length, 1)
  assert.deepEqual(findUnplacedDockerCommands("'on that host: docker volume rm data'"), [])
})
