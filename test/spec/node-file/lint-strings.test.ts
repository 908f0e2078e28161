import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { load, loadProblems } from '../load.ts'

const childWith = (lines: string): string => `children:\n  web:\n    image: a\n${lines}\n`

const warningsOf = async (text: string, env: Record<string, string> = {}): Promise<string[]> => {
  const { warnings } = await load(text, { env })
  return warnings.map((line) => line.replace('/app/serfnode.yml:', ''))
}

const NO = 'variables are not replaced here: write the value itself'
const TWO = '"$$" stays two dollars here'

describe('dollars that Compose would replace', () => {
  const told: Record<string, [string, string[]]> = {
    'a variable of the same name, with the way to take it': [
      `    environment:\n      DB: \${DB}\n      MODE: "\${MODE:-prod}"\n      OTHER: x\${DB}`,
      [
        `5:11: children.web.environment.DB: ${NO}; write DB without a value to take the node's own`,
        `6:13: children.web.environment.MODE: ${NO}; write MODE without a value to take the node's own`,
        `7:14: children.web.environment.OTHER: ${NO}`,
      ],
    ],
    'a variable in a list': [
      `    environment: ["DB=\${DB}", "A=\${DB}", "B=$DB"]\n    working_dir: /srv/\${DB}`,
      [
        `4:19: children.web.environment[0]: ${NO}; write DB without a value to take the node's own`,
        `4:31: children.web.environment[1]: ${NO}`,
        `5:18: children.web.working_dir: ${NO}`,
      ],
    ],
    'a variable that is all of the value': [
      '    environment: {DB: $DB}',
      [`4:23: children.web.environment.DB: ${NO}; write DB without a value to take the node's own`],
    ],
    'two dollars': [
      '    environment: {HASH: $$2y$$10$$abc}\n    labels: ["users=me:$$apr1$$x"]',
      [`4:25: children.web.environment.HASH: ${TWO}`, `5:14: children.web.labels[0]: ${TWO}`],
    ],
    'a command that no shell runs': [
      `    command: serve --name \${NAME}`,
      [`4:14: children.web.command: ${NO}`],
    ],
    "what is escaped for Compose in a shell's command": [
      '    command: sh -c "echo I am $$HOSTNAME"',
      [`4:14: children.web.command: ${TWO}`],
    ],
    'the same in a script': [
      `    entrypoint: [/bin/bash, -ec]\n    command:\n      - |\n        echo $\${HOME}`,
      [`6:9: children.web.command[0]: ${TWO}`],
    ],
  }
  for (const [what, [lines, warnings]] of Object.entries(told)) {
    test(`are told with their line: ${what}`, async () => {
      assert.deepEqual(await warningsOf(childWith(lines)), warnings)
    })
  }

  const quiet: Record<string, string> = {
    'one dollar in a password or a hash': '    environment: {A: pa$word, B: $2y$10$abc, C: cost$}',
    "a shell's own variables": `    command: sh -c "echo \${HOME:-x} $HOME"`,
    'the number of a process': '    command: [bash, -euc, "echo $$ > /run/x.$$.pid"]',
    'a shell behind other words': `    entrypoint: tini -- /bin/sh -e -c\n    command: ["echo \${HOME}"]`,
  }
  for (const [what, lines] of Object.entries(quiet)) {
    test(`are not ${what}`, async () => {
      assert.deepEqual(await warningsOf(childWith(lines)), [])
    })
  }

  test('are told where they are written for use elsewhere, but not in what is passed over', async () => {
    const text = `x-note: costs \${A}\nx-env: &env {A: "\${B}"}\n${childWith('    environment: *env')}`
    assert.deepEqual(await warningsOf(text), [`2:17: x-env.A: ${NO}`])
  })

  test('are told under the name of a child in a list too', async () => {
    assert.deepEqual(await warningsOf(`children: [{web: {image: a, working_dir: "/\${UID}"}}]`), [
      `1:42: children.web.working_dir: ${NO}`,
    ])
  })

  test('are the reason where a value is refused for them', async () => {
    const [line] = await loadProblems(childWith(`    ports: ["\${PORT}:80"]`))
    assert.match(
      line!,
      /^serfnode.yml:4:13: .*found "\$\{PORT\}:80", .*; variables are not replaced here: write the value itself$/,
    )
  })
})

describe('a text that is hardly meant as it stands is told without its value:', () => {
  const PLACE = 'children.web.'
  const odd: Record<string, [string, string]> = {
    'a no-break space at its end': [
      '    working_dir: /srv\u00a0',
      `4:18: ${PLACE}working_dir: there is a no-break space in this text; type it again if a plain one is meant`,
    ],
    'a no-break space in a command': [
      '    command: serve\u00a0--fast',
      `4:14: ${PLACE}command: there is a no-break space in this text; type it again if a plain one is meant`,
    ],
    'the quotes of a word processor': [
      '    environment: {A: “hello”}',
      `4:22: ${PLACE}environment.A: curly quotes (“ ”) become part of the value; to quote it write " or '`,
    ],
    'quotes that belong to the value': [
      '    environment:\n      - A="hello"',
      `5:9: ${PLACE}environment[0]: the quotes are a part of the value; leave them out, or put them around name and value`,
    ],
    'a value that is a comment': [
      '    environment:\n      COLOUR: #fff',
      `5:15: ${PLACE}environment.COLOUR: no value: what begins with # is a comment; put it in quotes if it is the value`,
    ],
    'a certificate without its line ends': [
      '    environment:\n      CERT: -----BEGIN X-----\n        bm8=\n        -----END X-----',
      `5:13: ${PLACE}environment.CERT: the line ends of this value have become spaces; to keep them begin it with "|" and a new line`,
    ],
    'a key in base64 without its line ends': [
      `    environment:\n      KEY: ${'aB3/'.repeat(19)}\n        bm8=`,
      `5:12: ${PLACE}environment.KEY: the line ends of this value have become spaces; to keep them begin it with "|" and a new line`,
    ],
    'a value that is an anchor': [
      '    environment: {PASS: &hunter 2}',
      '4:33: & starts a YAML anchor here, and nothing uses it; put it in quotes if it is the value',
    ],
  }
  for (const [what, [lines, warning]] of Object.entries(odd)) {
    test(what, async () => {
      assert.deepEqual(await warningsOf(childWith(lines), { COLOUR: 'x' }), [warning])
    })
  }

  test('but not what is in quotes, or has its use', async () => {
    const lines = `    environment:
      - 'A="x"'
      - B=c'est\u00a0bon !
      - C
    working_dir: &dir /srv
    labels: {dir: *dir, "quoted": "“x”", none: # a comment
      }`
    assert.deepEqual(await warningsOf(childWith(lines), { C: 'x' }), [])
  })
})
