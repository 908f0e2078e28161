import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { commandParser, splitCommand } from '../../../src/spec/container/command.ts'
import { Hint } from '../../../src/spec/yaml/value-parser.ts'
import { stringValue } from '../../../src/spec/yaml/yaml-value.ts'
import { load } from '../load.ts'

describe('a command', () => {
  test('is split into words as a shell would split it', () => {
    const table: Record<string, string[]> = {
      '': [],
      ' a  b\tc\n': ['a', 'b', 'c'],
      'nginx -g "daemon off;"': ['nginx', '-g', 'daemon off;'],
      [`sh -c 'echo "$HOME"'`]: ['sh', '-c', 'echo "$HOME"'],
      'a\\ b \\"c': ['a b', '"c'],
      '"a\\"b\\\\c\\n"': ['a"b\\c\\n'],
      "'a\\b'": ['a\\b'],
      [`--x="a b"'c'd ''`]: ['--x=a bcd', ''],
      'curl http://x/?a=1&b=2;c': ['curl', 'http://x/?a=1&b=2;c'],
      "echo '&&'": ['echo', '&&'],
      [`echo "#" # no comment`]: ['echo', '#', '#', 'no', 'comment'],
    }
    for (const [command, words] of Object.entries(table)) {
      assert.deepEqual(splitCommand(command), words, command)
    }
  })

  test('continues after a backslash at the end of a line, as in a shell', () => {
    const table: Record<string, string[]> = {
      'serve \\\n  --name web \\\n  --port 80 \\\n': ['serve', '--name', 'web', '--port', '80'],
      'a \\  \n b \\\r\n c': ['a', 'b', 'c'],
      'a\\\nb "c\\\nd"': ['ab', 'cd'],
      "'a\\\nb'": ['a\\\nb'],
    }
    for (const [command, words] of Object.entries(table)) {
      assert.deepEqual(splitCommand(command), words, command)
    }
  })

  test('continues after a backslash in every YAML scalar style', async () => {
    const lines = 'serve \\\n      --name "my web" \\\n      --port 80'
    const styles = ['|\n      ', '>\n      ', '>-\n      ', '', '|-\n      '].map(
      (style) => style + lines,
    )
    const quoted = [`'${lines}'`, `"${lines.replaceAll(/"/g, '\\"')}"`]
    for (const command of [
      ...styles,
      ...quoted,
      `>\n      ${lines.replaceAll('      --', '        --')}`,
    ]) {
      const { settings } = await load(`children:\n  web:\n    image: a\n    command: ${command}\n`)
      const words = ['serve', '--name', 'my web', '--port', '80']
      assert.deepEqual(settings.children[0]?.command, words, command)
    }
    const { settings } = await load('children: {web: {image: a, command: grep \\ a\\ b}}')
    assert.deepEqual(settings.children[0]?.command, ['grep', ' a b'], 'an escaped space is kept')
  })

  test('is rejected if it has an unclosed quote, a trailing backslash or a shell operator', () => {
    for (const command of ['"a', "it's", 'a\\', 'a | b', 'a > b', 'a &', 'a 2>&1']) {
      assert.ok(splitCommand(command) instanceof Hint, command)
    }
  })

  test('stays empty if it is empty, which clears the default of the image', () => {
    assert.deepEqual(
      commandParser.read(stringValue('', 'X', { report: () => {}, warn: () => {} })),
      [],
    )
  })
})
