// ShellCheck and `perl -wc` see only files. A string may give a shell one fixed command, such as
// `echo "$1" > "$0"`. Anything more is a script, and belongs in a file that `embedScript` reads.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { test } from 'node:test'
import { ROOT } from '../scripts/setup/paths.ts'

const SRC = join(ROOT, 'src')
const FILES = readdirSync(SRC, { recursive: true, encoding: 'utf8' })
const SOURCES = new Map(
  FILES.filter((path) => /\.tsx?$/.test(path)).map((path) => [
    path,
    readFileSync(join(SRC, path), 'utf8'),
  ]),
)

/** Syntax that neither TypeScript nor a sentence has. */
const SCRIPT_SYNTAX = [
  /(;|^)\s*(fi|done|esac)\s*($|[;`'|])/m,
  /\bset -[eu]+\b|\bset -o pipefail/,
  /[<>] ?\/dev\/null.*(;|&&|\|)|>&2/,
  /"\$[\d@]".*(;|&&|\|)|(;|&&|\|).*"\$[\d@]"/,
  /\bmy [($@%][$@%\w]|\buse strict;|@ARGV|\bor die\b/,
]

const STRING = String.raw`(?:String\.raw)?(\x60[^\x60]*\x60|'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")`
/** What follows an interpreter and its flag in a command line, or is sent over ssh or as `script`. */
const PROGRAM = new RegExp(
  String.raw`(?:(?:sh',\s*'-\w*c'|(perl',\s*'-\w*e'|'awk')),|\b(?:host\.run|runShell)\(|\bscript:)\s*(?:${STRING}|(\w+))`,
  'g',
)

const withoutComments = (source: string): string => source.replace(/^\s*(\/\/|\/?\*).*/gm, '')

const findHiddenScripts = (source: string): string[] => {
  const code = withoutComments(source)
  const programs = [...code.matchAll(PROGRAM)].flatMap(([, otherLanguage, literal, name]) => {
    const text = literal ?? new RegExp(String.raw`const ${name} =\s*${STRING}`).exec(code)?.[1]
    return text && (otherLanguage || /[;|\n]|&&|\$[({]|\\n/.test(text)) ? text : []
  })
  return [...programs, ...SCRIPT_SYNTAX.flatMap((syntax) => syntax.exec(code)?.[0] ?? [])]
}

test('no string of src/ holds a shell or Perl script', () => {
  const found = [...SOURCES].flatMap(([path, source]) =>
    findHiddenScripts(source).map((text) => `${path}: ${text}`),
  )
  assert.deepEqual(found, [])
})

test('the search finds a script in each form, and passes a single command', () => {
  const scripts = [
    "['sh', '-ec', 'cd /data; ls']",
    "const LIST = 'ls | wc -l'\nexec(['/bin/bash', '-c', LIST])",
    // biome-ignore lint/suspicious/noTemplateCurlyInString: this is source code
    "['sh', '-c', `rm ${path}`]",
    "['/usr/bin/perl', '-e', 'print 1']",
    "host.run('uname && id', onLine)",
    "{ script: 'du || true' }",
    'export const LOOP = `\nfor name; do\n  ls\ndone`',
    'export const PROGRAM = String.raw`\nmy ($a) = 1;`',
  ]
  assert.deepEqual(
    scripts.filter((source) => findHiddenScripts(source).length === 0),
    [],
  )
  assert.deepEqual(findHiddenScripts(`['sh', '-c', 'echo "$1" > "$0"', path]`), [])
})

test('each script file of src/ is embedded by a module beside it', () => {
  const isEmbedded = (script: string): boolean =>
    [...SOURCES].some(
      ([path, source]) =>
        dirname(path) === dirname(script) && source.includes(`'./${basename(script)}'`),
    )
  const scripts = FILES.filter((path) => /\.(sh|bash|zsh|pl|awk)$/.test(path))
  assert.deepEqual(
    scripts.filter((script) => !isEmbedded(script)),
    [],
  )
})
