import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { parse } from 'yaml'
import { FROM_URL } from '../../support/install-lines.ts'
import { JOBS, mergeGitlabJob, readGithubJob, readGitlabJob } from '../../support/workflows.ts'
import { createWorkspace, web } from '../config/layouts/layout.ts'
import { serfnode } from '../harness.ts'

const [GITHUB, GITLAB] = ['.github/workflows/serfnode.yml', '.gitlab-ci.yml']

const open = async (t: TestContext, files: Record<string, string> = {}) => {
  const { cwd, env } = await createWorkspace(t, { files })
  const docker = () => Promise.reject(new Error('this test has no engine'))
  return {
    cwd,
    init: (line: string) => serfnode(['init', '--ci', ...line.split(' ')], { cwd, env, docker }),
    read: (file: string) => readFile(join(cwd, file), 'utf8'),
  }
}

describe('serfnode init --ci', () => {
  const NAMES: Record<string, [files: Record<string, string>, dir: string, names: string[]]> = {
    'a new folder': [{}, 'My.App', ['myapp', 'myapp']],
    'the Compose file and .env': [
      { 'compose.yaml': `name: "007"\nx-serfnode: {cluster: $C}\n${web()}`, '.env': 'C=live' },
      '.',
      ['007', 'live'],
    ],
    'a project whose variables are missing, without running its command': [
      { 'compose.yaml': `x-serfnode: {cluster: "\${C:?}", env_command: "false"}\n${web()}` },
      '.',
      ['shop', 'shop'],
    ],
  }
  for (const [title, [files, dir, names]] of Object.entries(NAMES)) {
    test(`takes the names of project and cluster from ${title}`, async (t) => {
      const { init, read } = await open(t, files)
      for (const [service, file, readJob] of [
        ['github', GITHUB, readGithubJob],
        ['gitlab', GITLAB, readGitlabJob],
      ] as const) {
        assert.equal((await init(`${service} ${dir}`)).stderr, '')
        const env = readJob(await read(join(dir, file)), 'deploy', {}).scripts.at(-1)?.env
        assert.deepEqual([env?.['PROJECT'], env?.['CLUSTER']], names)
      }
    })
  }

  test('writes nothing if the name of the project is not known', async (t) => {
    for (const file of [`name: \${NAME:?}`, 'name: a\nservices: [']) {
      const { init, cwd } = await open(t, { 'compose.yaml': file })
      assert.match((await init('github')).stderr, /name of the project is not known/, file)
      assert.deepEqual(await readdir(cwd), ['compose.yaml'])
    }
  })

  test('overwrites nothing, and writes beside a pipeline of GitLab', async (t) => {
    const { init, read } = await open(t, { [GITHUB]: 'mine', [GITLAB]: 'mine' })
    assert.match((await init('github')).stderr, /serfnode.yml exists already/)
    assert.match((await init('gitlab')).stdout, /^serfnode.gitlab-ci.yml\n\nMove .* \.gitlab-ci/)
    assert.equal((await init('gitlab')).code, 1)
    assert.deepEqual([await read(GITHUB), await read(GITLAB)], ['mine', 'mine'])
  })

  test('refuses another service, and a recipe beside it', async (t) => {
    const { init } = await open(t)
    assert.match((await init('jenkins')).stderr, /github, gitlab/)
    assert.match((await init('github --recipe postgres')).stderr, /cannot be used with/)
  })

  test("GitHub's jobs are never cancelled, skip forks, and put no expression into a script", async (t) => {
    const { init, read } = await open(t)
    await init('github')
    const text = await read(GITHUB)
    const { jobs } = parse(text)
    assert.doesNotMatch(text, /pull_request_target/)
    for (const name of JOBS) {
      const { hasCheckout, scripts } = readGithubJob(text, name, {})
      assert.equal(hasCheckout, name !== 'remove-preview')
      assert.equal(jobs[name].concurrency['cancel-in-progress'], false)
      assert.equal(
        /head.repo.full_name == github.repository/.test(jobs[name].if),
        name !== 'deploy',
      )
      assert.equal(JSON.stringify(jobs[name]).includes('PRODUCTION'), name === 'deploy')
      assert.ok(scripts[0]?.text.includes(FROM_URL))
      for (const script of scripts) assert.doesNotMatch(script.text, /\$\{\{/)
    }
  })

  test("GitLab's jobs are never cancelled, and skip forks", async (t) => {
    const { init, read } = await open(t)
    await init('gitlab')
    for (const name of JOBS) {
      const job = mergeGitlabJob(await read(GITLAB), name)
      assert.deepEqual([job.interruptible, typeof job.resource_group], [false, 'string'])
      const isOwnOnly = /SOURCE_PROJECT_ID == \$CI_MERGE_REQUEST_PROJECT_ID/.test(job.rules[0].if)
      assert.deepEqual([isOwnOnly, job.rules.length], [name !== 'deploy', 1])
      assert.ok(job.before_script[0].includes(FROM_URL))
    }
  })
})
