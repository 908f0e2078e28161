// @test tier=slow needs=actionlint,check-jsonschema

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { programPath } from '../../../scripts/setup/conda.ts'
import { tryRun } from '../../../scripts/setup/run.ts'
import { findShellcheck } from '../../../scripts/setup/shellcheck.ts'
import { JOBS, readGitlabJob } from '../../support/workflows.ts'
import { createWorkspace } from '../config/layouts/layout.ts'
import { serfnode } from '../harness.ts'

const write = async (t: TestContext, service: string): Promise<string> => {
  const { cwd } = await createWorkspace(t, { files: {} })
  const { stdout } = await serfnode(['init', '--ci', service], { cwd })
  return join(cwd, stdout.split('\n')[0] ?? '')
}

const lint = async (program: string | undefined, args: string[], input = ''): Promise<void> => {
  assert.ok(program, 'ShellCheck is missing')
  const { code, stdout, stderr } = await tryRun(program, args, { input })
  assert.equal(code, 0, stdout + stderr)
}

test("GitHub's workflow passes actionlint, and its commands ShellCheck", async (t) => {
  const shellcheck = await findShellcheck()
  await lint(shellcheck, ['--version'])
  await lint(programPath('actionlint'), [`-shellcheck=${shellcheck}`, await write(t, 'github')])
})

test("GitLab's workflow passes its schema, and its commands ShellCheck", async (t) => {
  const file = await write(t, 'gitlab')
  await lint(programPath('check-jsonschema'), ['--builtin-schema', 'vendor.gitlab-ci', file])
  for (const name of JOBS) {
    const [script] = readGitlabJob(await readFile(file, 'utf8'), name, {}).scripts
    await lint(await findShellcheck(), ['--shell=sh', '-'], script?.text)
  }
})
