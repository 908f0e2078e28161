import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { load, loadProblems } from '../load.ts'

const childWith = (lines: string): string => `children:\n  web:\n    image: a\n${lines}\n`

const loadWarnings = async (text: string, env: Record<string, string> = {}): Promise<string[]> => {
  const { warnings } = await load(text, { env })
  return warnings.map((line) => line.replace('/app/serfnode.yml:', ''))
}

const NOT_INTERPOLATED = 'variables are not interpolated here: write the value itself'
const DOUBLE_DOLLAR = '"$$" is not an escape here: both dollar signs are kept'

describe('dollar signs that Compose would interpolate', () => {
  const warned: Record<string, [string, string[]]> = {
    'a variable of the same name, with a hint on passing it on': [
      `    environment:\n      DB: \${DB}\n      MODE: "\${MODE:-prod}"\n      OTHER: x\${DB}`,
      [
        `5:11: children.web.environment.DB: ${NOT_INTERPOLATED}; write DB without a value to pass on the node's value`,
        `6:13: children.web.environment.MODE: ${NOT_INTERPOLATED}; write MODE without a value to pass on the node's value`,
        `7:14: children.web.environment.OTHER: ${NOT_INTERPOLATED}`,
      ],
    ],
    'a variable in a list': [
      `    environment: ["DB=\${DB}", "A=\${DB}", "B=$DB"]\n    working_dir: /srv/\${DB}`,
      [
        `4:19: children.web.environment[0]: ${NOT_INTERPOLATED}; write DB without a value to pass on the node's value`,
        `4:31: children.web.environment[1]: ${NOT_INTERPOLATED}`,
        `5:18: children.web.working_dir: ${NOT_INTERPOLATED}`,
      ],
    ],
    'a variable that is the whole value': [
      '    environment: {DB: $DB}',
      [
        `4:23: children.web.environment.DB: ${NOT_INTERPOLATED}; write DB without a value to pass on the node's value`,
      ],
    ],
    'a doubled dollar sign': [
      '    environment: {HASH: $$2y$$10$$abc}\n    labels: ["users=me:$$apr1$$x"]',
      [
        `4:25: children.web.environment.HASH: ${DOUBLE_DOLLAR}`,
        `5:14: children.web.labels[0]: ${DOUBLE_DOLLAR}`,
      ],
    ],
    'a command that no shell runs': [
      `    command: serve --name \${NAME}`,
      [`4:14: children.web.command: ${NOT_INTERPOLATED}`],
    ],
    'a Compose escape in a shell command': [
      '    command: sh -c "echo I am $$HOSTNAME"',
      [`4:14: children.web.command: ${DOUBLE_DOLLAR}`],
    ],
    'a Compose escape in a multi-line script': [
      `    entrypoint: [/bin/bash, -ec]\n    command:\n      - |\n        echo $\${HOME}`,
      [`6:9: children.web.command[0]: ${DOUBLE_DOLLAR}`],
    ],
  }
  for (const [what, [lines, warnings]] of Object.entries(warned)) {
    test(`cause a warning with their position: ${what}`, async () => {
      assert.deepEqual(await loadWarnings(childWith(lines)), warnings)
    })
  }

  const quiet: Record<string, string> = {
    'a single dollar sign in a password or hash':
      '    environment: {A: pa$word, B: $2y$10$abc, C: cost$}',
    'variables that a shell expands': `    command: sh -c "echo \${HOME:-x} $HOME"`,
    'the process id in a shell': '    command: [bash, -euc, "echo $$ > /run/x.$$.pid"]',
    'a shell that is started by another program': `    entrypoint: tini -- /bin/sh -e -c\n    command: ["echo \${HOME}"]`,
  }
  for (const [what, lines] of Object.entries(quiet)) {
    test(`do not include ${what}`, async () => {
      assert.deepEqual(await loadWarnings(childWith(lines)), [])
    })
  }

  test('cause a warning in an extension with an anchor, but not in one without', async () => {
    const text = `x-note: costs \${A}\nx-env: &env {A: "\${B}"}\n${childWith('    environment: *env')}`
    assert.deepEqual(await loadWarnings(text), [`2:17: x-env.A: ${NOT_INTERPOLATED}`])
  })

  test('are reported under the name of the child, even in a list', async () => {
    assert.deepEqual(await loadWarnings(`children: [{web: {image: a, working_dir: "/\${UID}"}}]`), [
      `1:42: children.web.working_dir: ${NOT_INTERPOLATED}`,
    ])
  })

  test('are given as the reason if they make a value invalid', async () => {
    const [line] = await loadProblems(childWith(`    ports: ["\${PORT}:80"]`))
    assert.match(
      line!,
      /^serfnode.yml:4:13: .*found "\$\{PORT\}:80", .*; variables are not interpolated here: write the value itself$/,
    )
  })
})

describe('a suspicious string causes a warning that does not show its value:', () => {
  const PATH = 'children.web.'
  const suspicious: Record<string, [string, string]> = {
    'a trailing no-break space': [
      '    working_dir: /srv\u00a0',
      `4:18: ${PATH}working_dir: there is a no-break space in this string; retype it if you meant a plain space`,
    ],
    'a no-break space in a command': [
      '    command: serve\u00a0--fast',
      `4:14: ${PATH}command: there is a no-break space in this string; retype it if you meant a plain space`,
    ],
    'curly quotes': [
      '    environment: {A: “hello”}',
      `4:22: ${PATH}environment.A: curly quotes (“ ”) become part of the value; to quote it write " or '`,
    ],
    'quotes that become part of the value': [
      '    environment:\n      - A="hello"',
      `5:9: ${PATH}environment[0]: the quotes are a part of the value; leave them out, or put them around name and value`,
    ],
    'a value that is a comment': [
      '    environment:\n      COLOUR: #fff',
      `5:15: ${PATH}environment.COLOUR: no value: # starts a comment; put it in quotes if it is the value`,
    ],
    'a certificate whose line breaks are folded': [
      '    environment:\n      CERT: -----BEGIN X-----\n        bm8=\n        -----END X-----',
      `5:13: ${PATH}environment.CERT: YAML folds the line breaks of this value into spaces; to keep them, start the value with "|" and a new line`,
    ],
    'a base64 key whose line breaks are folded': [
      `    environment:\n      KEY: ${'aB3/'.repeat(19)}\n        bm8=`,
      `5:12: ${PATH}environment.KEY: YAML folds the line breaks of this value into spaces; to keep them, start the value with "|" and a new line`,
    ],
    'a value that is an anchor': [
      '    environment: {PASS: &hunter 2}',
      '4:33: & starts a YAML anchor here, and nothing uses it; put it in quotes if it is the value',
    ],
  }
  for (const [what, [lines, warning]] of Object.entries(suspicious)) {
    test(what, async () => {
      assert.deepEqual(await loadWarnings(childWith(lines), { COLOUR: 'x' }), [warning])
    })
  }

  test('quoted strings, real comments and used anchors cause no warning', async () => {
    const lines = `    environment:
      - 'A="x"'
      - B=c'est\u00a0bon !
      - C
    working_dir: &dir /srv
    labels: {dir: *dir, "quoted": "“x”", none: # a comment
      }`
    assert.deepEqual(await loadWarnings(childWith(lines), { C: 'x' }), [])
  })
})
