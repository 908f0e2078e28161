import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { loadProblems } from '../load.ts'

const withChild = (lines: string): string => `children:\n  web:\n    image: nginx\n${lines}`
const inEnvironment = (lines: string): string => withChild(`    environment:\n      ${lines}\n`)

const needsQuotes = (what: string): string => `a value that begins with ${what} must be in quotes`
const COLON = 'a value that has a colon and a space in it must be in quotes'
const NO_BREAK = 'found a no-break space, expected a plain one; type it again'
const KEYS = 'a map with keys such as image, pull, command'
const PORT = 'a port such as "8080:80", "80" or "127.0.0.1:8080:80/udp"'
const PAIRS = 'variables as a map, or as a list of NAME=value'

/** By description: a file with a common mistake, followed by the expected messages. */
const mistakes: Record<string, [string, ...string[]]> = {
  'a star alone': [inEnvironment('HOSTS: *'), `5:14: ${needsQuotes('*')}`],
  'a star before a name': [inEnvironment('HOSTS: *.shop.example'), `5:14: ${needsQuotes('*')}`],
  'a password that begins with a star': [
    inEnvironment('PASS: *hunter'),
    `5:13: ${needsQuotes('*')}`,
  ],
  'an at sign': [inEnvironment('OWNER: @ann'), `5:14: ${needsQuotes('@')}`],
  'a backtick': [inEnvironment('NOW: `date`'), `5:12: ${needsQuotes('`')}`],
  'a percent sign': [inEnvironment('FORMAT: %d'), `5:15: ${needsQuotes('%')}`],
  'an exclamation mark': [inEnvironment('PASS: !hunter'), `5:13: ${needsQuotes('!')}`],
  'a pipe before a word': [inEnvironment('PASS: |hunter'), `5:13: ${needsQuotes('|')}`],
  'a dash before a word': [inEnvironment('PASS: - hunter'), `5:13: ${needsQuotes('-')}`],
  'an unmatched closing bracket': [inEnvironment('PASS: ]hunter'), `5:13: ${needsQuotes(']')}`],
  'two ampersands': [inEnvironment('PASS: &a &hunter'), `5:16: ${needsQuotes('&')}`],
  'a Windows path': [
    inEnvironment('DIR: "C:\\Users\\hunter"'),
    '5:15: a backslash between double quotes must be doubled, or put the value in single quotes',
  ],
  'a braced variable in a flow map, after a quoted value': [
    withChild(`    ports: ["80"]\n    environment: { A: yes, D: \${FOO}, E: 1 }\n`),
    '5:31: a value with { in it must be in quotes here',
  ],
  'a colon in a value': [inEnvironment('MOTTO: note: rest'), `5:14: ${COLON}`],
  'a colon in a command': [withChild('    command: echo a: b\n'), `4:14: ${COLON}`],
  'a colon in an item of a list': [
    inEnvironment('- MOTTO=note: rest'),
    `5:9: children.web.environment[0]: found a map, expected NAME=value or NAME; ${COLON}`,
  ],
  'no space after a colon': [
    'children:\n  web:\n    image:nginx\n    ports: ["80"]\n',
    '3:5: a space is missing after "image:"',
  ],
  'no space after the only colon': [
    'children:\n  web:\n    image:nginx\n',
    `3:5: children.web: found "image:nginx", expected ${KEYS}; a space is missing after "image:"`,
  ],
  'no space after the last colon': [
    withChild('    user:root\n'),
    '4:5: a space is missing after "user:"',
  ],
  'no colon': [
    withChild('    ports\n      - "80"\n    user: root\n'),
    '4:5: a colon is missing after "ports"',
  ],
  'an equals sign among colons': [
    inEnvironment('A: 1\n      B=2'),
    '6:7: found "B=", expected "B: "',
  ],
  'equals signs without a list': [
    inEnvironment('A=1\n      B=2'),
    `5:7: children.web.environment: found 7 masked characters, expected ${PAIRS}; write "NAME: value", or "- " before each`,
  ],
  'a list of maps': [
    inEnvironment('- A: 1'),
    '5:9: children.web.environment[0]: found a map, expected NAME=value or NAME; leave out the "- ", or write "=" instead of ": "',
  ],
  'a list that continues as a map': [
    inEnvironment('- A=1\n      B: 2'),
    '6:7: found a key among list items; write "- " before each of them, or before none',
  ],
  'no space after a dash': [
    withChild('    ports:\n      -"80"\n'),
    `5:7: children.web.ports: found "-"80"", expected ${PORT}; a space is missing after "-"`,
  ],
  'a space within a port': [
    withChild('    ports:\n      - 8080: 80\n'),
    `5:9: children.web.ports[0]: found a map, expected ${PORT}; leave out the space after the colon`,
  ],
  'a key that is indented too far': [
    withChild('     ports: ["80"]\n'),
    '4:6: "ports" is indented further than "image", expected the same indentation',
  ],
  'a key that is indented too far, below a comment': [
    withChild('    # the web\n\n      ports: ["80"]\n'),
    '6:7: found 6 spaces before this, expected 4 as above',
  ],
  'a key that is not indented enough': [
    withChild('   ports: ["80"]\n'),
    '4:4: found 3 spaces before this, expected 2 or 4 as above',
  ],
  'misaligned list items': [
    withChild('    ports:\n      - "80"\n       - "81"\n'),
    '6:8: found 7 spaces before this, expected 6 as above',
  ],
  'a first line that was pasted with its indentation': [
    '  children: {}\nserfnode: {}\n',
    '2:1: found 0 spaces before this, expected 2 as above',
  ],
  'a key of the child among its variables': [
    inEnvironment('A: 1\n      volumes: ["a:/b"]'),
    '6:16: children.web.environment.volumes: found a list, expected a string; if it is a string, put it in quotes',
  ],
  'a list of the child among its variables': [
    inEnvironment('A: 1\n      volumes:\n        - a:/b'),
    '7:9: children.web.environment.volumes: found a list, expected a string; if "volumes" is a key of the container, indent it less',
  ],
  'keys at the same level as their child': [
    'children:\n  web:\n  image: nginx\n',
    '2:3: children: child "web" is empty, expected at least "image"',
    `3:3: children: "image" is a key of a child; indent it further than the child's name`,
  ],
  'a child at the top level': [
    'children:\nweb:\n  image: nginx\n',
    '2:1: unknown key "web"; a child belongs below "children", indented',
  ],
  'a no-break space as indentation': [
    'children:\n\u00a0\u00a0web: {image: a}\n',
    `2:1: ${NO_BREAK}`,
  ],
  'a no-break space among plain ones': [withChild('   \u00a0user: root\n'), `4:4: ${NO_BREAK}`],
  'a no-break space after a colon': [withChild('    user:\u00a0root\n'), `4:10: ${NO_BREAK}`],
  'a zero-width space': [withChild('    \u200buser: root\n'), `4:5: ${NO_BREAK}`],
  'a tab': [withChild('\tuser: root\n'), '4:1: found a tab as indentation, expected spaces'],
  'a tab after spaces': [
    'children:\n  web:\n  \timage: nginx\n',
    '3:3: found a tab as indentation, expected spaces',
  ],
  'a Markdown fence': [
    '```yaml\nchildren: {}\n```\n',
    '1:1: found a Markdown fence; remove this line',
  ],
  'the end of a Markdown fence': [
    'children: {}\n```\n',
    '2:1: found a Markdown fence; remove this line',
  ],
  'a merge conflict': [
    'children:\n<<<<<<< HEAD\n  web: {image: a}\n=======\n  web: {image: b}\n>>>>>>> x\n',
    '2:1: found a merge conflict marker; keep one of the two versions',
  ],
  'curly quotes': [
    withChild('    ports:\n      - “80:80”\n'),
    `5:9: children.web.ports[0]: found "“80:80”", expected ${PORT}; “ and ” are not YAML quotes; quote with " or '`,
  ],
  'an unclosed quote': [
    withChild('    command: "serve\n    user: root\n'),
    '4:14: found a quote that is not closed',
  ],
  'an unclosed quote that the next quote closes': [
    withChild('    command: "serve\n    user: "root"\n'),
    '4:14: found a quote that is not closed',
  ],
  'text after a quote': [
    withChild('    command: "serve" --port 80\n'),
    '4:22: found text after the closing quote; put quotes around the whole value',
  ],
  'an apostrophe within single quotes': [
    inEnvironment("MOTTO: 'it's fine'"),
    "5:18: the value ends at the second '; within its quotes write ''",
  ],
  'an unclosed bracket': [
    withChild('    ports: ["80"\n    user: root\n'),
    '4:12: found [ that is not closed',
  ],
  'no comma': [withChild('    ports: ["80" "81"]\n'), '4:18: a comma is missing before this'],
  'JSON without quotes': [
    inEnvironment('CONFIG: {"debug": true}'),
    '5:15: children.web.environment.CONFIG: found a map, expected a string; if it is a string, put it in quotes',
  ],
  'a Compose key that resembles a key of a child': [
    withChild('    pid: host\n'),
    '4:5: children.web: unknown key "pid"; this Compose key is not supported for a child',
  ],
}

describe('a mistake in serfnode.yml is reported by its cause:', () => {
  for (const [what, [text, ...lines]] of Object.entries(mistakes)) {
    test(what, async () => {
      const problems = await loadProblems(text)
      assert.deepEqual(
        problems.map((line) => line.replace('serfnode.yml:', '')),
        lines,
      )
    })
  }
})

test('an unsupported docker run option is not mistaken for a typo', async () => {
  for (const option of ['--pid', '--userns', '--cpuset-mems', '-q']) {
    assert.deepEqual(await loadProblems('', { env: { DOCKER_RUN: `${option} x y` } }), [
      `environment: DOCKER_RUN, character 1: option "${option}" is not supported for a child`,
    ])
  }
})
