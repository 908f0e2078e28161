import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { succeeds } from '../../scripts/setup/conda.ts'
import { SetupError } from '../../scripts/setup/errors.ts'
import { ensureShellcheck } from '../../scripts/setup/shellcheck.ts'
import { checkPerl, checkShell } from '../../scripts/test/check-scripts.ts'
import { runCheck } from '../../scripts/test/checks.ts'

const { signal } = new AbortController()

const checkoutWith = (t: TestContext, files: Record<string, string>): string => {
  const root = mkdtempSync(join(tmpdir(), 'sntest-scripts-'))
  t.after(() => rmSync(root, { recursive: true }))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  return root
}

test('a faulty shell script is found by its extension or its first line, in any folder', async (t) => {
  const steps = {
    step: <T>(_: string, work: (note: () => void) => Promise<T>) => work(() => {}),
    print: () => {},
  }
  const shellcheck = await ensureShellcheck(steps, signal).catch(() => undefined)
  if (!shellcheck) return t.skip('needs ShellCheck')
  const faulty = {
    '.hidden/run': '#!/usr/bin/env bash\nrm $1\n',
    'bare-suppression.sh': '# shellcheck disable=SC2086\nrm $1\n',
    'launcher.mjs': "#!/bin/sh\n':' //; exec node $1\n\nconsole.log('ok')\n",
    'src/not-posix.sh': '[[ -e "$1" ]]\n',
    'src/unquoted.bash': 'rm $1\n',
  }
  const root = checkoutWith(t, {
    ...faulty,
    'good.bash': '[[ -e "$1" ]]\n',
    'good.mjs': "#!/bin/sh\n':' //; exec node \"$0\"\n\nconsole.log('ok')\n",
    'good.sh': '# shellcheck disable=SC2086 # Several words.\nrm $1\n',
    'node_modules/foreign.sh': 'rm $1\n',
  })
  const paths = (await checkShell(root, shellcheck)).map((line) => line.split(':')[0])
  assert.deepEqual([...new Set(paths)].sort(), Object.keys(faulty))
})

test('a Perl script fails for a syntax error, an undeclared variable or a warning', async (t) => {
  if (!(await succeeds('perl', ['-v']))) return t.skip('needs perl')
  const root = checkoutWith(t, {
    broken: '#!/usr/bin/perl\nprint (;\n',
    'good.pl': 'print 1;\n',
    'undeclared.pl': '$count = 1; print $count;\n',
    'warning.pl': 'my $count; my $count;\n',
  })
  const paths = (await checkPerl(root)).map((finding) => / at (\S+) line/.exec(finding)?.[1])
  assert.deepEqual(paths.sort(), ['broken', 'undeclared.pl', 'warning.pl'])
})

test('a check whose tool is missing is skipped, and fails in CI', async () => {
  const check = { name: 'it', run: () => Promise.reject(new SetupError('not_ready', 'no tool')) }
  const local = await runCheck(check, signal, {})
  assert.deepEqual([local.passed, local.skipped, local.failures], [0, ['it (no tool)'], []])
  assert.equal((await runCheck(check, signal, { CI: 'true' })).failures.length, 1)
})
