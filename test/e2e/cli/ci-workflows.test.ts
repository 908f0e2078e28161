// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { after, before, describe, test } from 'node:test'
import { parse } from 'yaml'
import { DIST } from '../../../scripts/setup/paths.ts'
import { snippet } from '../../support/docs.ts'
import { untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { echoing, trustLocalRoot, untilServed, visit } from '../../support/ingress.ts'
import { FROM_URL } from '../../support/install-lines.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run } from '../../support/lab/shop.ts'
import { installSshKey, openSsh, type SshAccess } from '../../support/lab/ssh.ts'
import { shell } from '../../support/lab/static-site.ts'
import { type JobName, readGithubJob, readGitlabJob } from '../../support/workflows.ts'

const [HOME, REPOSITORY, WORKSPACE] = ['/srv/home/root', '/srv/shop', '/srv/job/checkout']
const FILES = { github: '.github/workflows/serfnode.yml', gitlab: '.gitlab-ci.yml' }

const guide = parse(snippet('deploy/teams-and-ci.md', 'Run a staging copy', 'yaml'))
const { image: _, environment: __, ...app } = echoing('')
const web = { ...app, ...guide.services.web, build: '.', volumes: ['data:/data'] }
const COMPOSE_FILE = { ...guide, services: { web }, volumes: { data: {} } }

describe('the commands of the workflows', { skip: noLab() }, () => {
  let lab: Lab
  let ssh: SshAccess
  let [production, staging, runner] = [] as unknown as [LabHost, LabHost, LabHost]

  const commit = (version: string) =>
    runner.write(`${REPOSITORY}/Dockerfile`, `FROM ${IMAGE}\nENV VERSION=${version}\n`)
  const fetchVersion = async (site: string, host: LabHost): Promise<string> => {
    await trustLocalRoot(host, [runner])
    return (await untilServed(`https://${site}/`, { from: runner, at: host.address })).version
  }
  const listObjects = (host: LabHost, name: string): Promise<string> =>
    shell(
      host,
      `for kind in 'container ls -a' 'volume ls' 'network ls'; do docker $kind -q -f name=${name}; done`,
    )

  type Event = { number?: string; settings?: Record<string, string>; knownHosts?: string }

  const readJob = async (service: keyof typeof FILES, name: JobName, event: Event) => {
    const text = await runner.exec(['cat', `${REPOSITORY}/${FILES[service]}`])
    const variables = {
      SERFNODE_URL: 'unused',
      // Nothing listens at the first.
      PRODUCTION_HOSTS: `root@${production.address}:1 root@${production.address}`,
      STAGING_HOSTS: `root@${staging.address}`,
      PREVIEW_DOMAIN: 'preview.test',
      ...event.settings,
    }
    const files = {
      PRODUCTION_SSH_KEY: ssh.key,
      STAGING_SSH_KEY: ssh.key,
      SSH_KNOWN_HOSTS: event.knownHosts ?? ssh.knownHosts,
    }
    const number = event.number ?? ''
    if (service === 'gitlab')
      return readGitlabJob(text, name, { ...variables, ...files, CI_MERGE_REQUEST_IID: number })
    const context: Record<string, string> = { 'github.event.pull_request.number': number }
    for (const [key, value] of Object.entries(variables)) context[`vars.${key}`] = value
    for (const [key, file] of Object.entries(files))
      context[`secrets.${key}`] = (await readFile(file, 'utf8')).trim()
    return readGithubJob(text, name, context)
  }

  /** On a fresh runner. The lab reaches no registry, so the command is installed already. */
  const runJob = async (service: keyof typeof FILES, name: JobName, event: Event = {}) => {
    const { hasCheckout, scripts } = await readJob(service, name, event)
    const checkout = hasCheckout ? `cp -r ${REPOSITORY}` : 'mkdir'
    await shell(
      runner,
      `rm -rf ${HOME}/.ssh ${HOME}/.config /srv/job; mkdir /srv/job; ${checkout} ${WORKSPACE}`,
    )
    const common = {
      HOME,
      PATH: `/srv/bin:${process.env['PATH']}`,
      TMPDIR: '/srv/job',
      RUNNER_TEMP: '/srv/job',
      GITHUB_STEP_SUMMARY: '/srv/job/summary',
      // What the user adds.
      ...(name === 'deploy' && { SITE: 'shop.test' }),
    }
    for (const { text, env } of scripts) {
      const variables = Object.entries({ ...common, ...env }).map((entry) => entry.join('='))
      const script = text.replace(FROM_URL, '')
      await runner.exec(['env', '-i', '-C', WORKSPACE, ...variables, 'bash', '-ec', script])
    }
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[production, staging, runner] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    ssh = await openSsh(lab)
    await installSshKey(runner, ssh)
    await run(runner, 'host', 'add', '--new', 'shop', `root@${production.address}`)
    await run(runner, 'host', 'add', '--new', 'staging', `root@${staging.address}`)
    await runner.write('/srv/bin/serfnode', `#!/bin/sh\nexec node ${DIST}/cli.cjs "$@"\n`)
    await runner.exec(['chmod', '+x', '/srv/bin/serfnode'])
    await runner.write(`${REPOSITORY}/compose.yaml`, JSON.stringify(COMPOSE_FILE))
    await run(runner, 'init', '--ci', 'github', REPOSITORY)
    // The image has the workflows too.
    await shell(runner, `docker run --rm -v ${REPOSITORY}:/shop -w /shop ${IMAGE} init --ci gitlab`)
  })
  after(() => lab?.close())

  test('a push deploys the new code, and keeps the volume', async () => {
    await commit('one')
    await runJob('github', 'deploy')
    assert.equal(await fetchVersion('shop.test', production), 'one')
    await production.docker('exec', 'shop-web-1', 'touch', '/data/order')
    await commit('two')
    await runJob('gitlab', 'deploy')
    assert.equal(await fetchVersion('shop.test', production), 'two')
    assert.equal(await production.docker('exec', 'shop-web-1', 'ls', '/data'), 'order')
  })

  test('each pull request gets a preview of its own on staging', async () => {
    await commit('first')
    await runJob('github', 'preview', { number: '41' })
    await commit('second')
    await runJob('gitlab', 'preview', { number: '42' })
    assert.equal(await fetchVersion('pr-41.preview.test', staging), 'first')
    assert.equal(await fetchVersion('pr-42.preview.test', staging), 'second')
  })

  test("a preview is refused on production's hosts", async () => {
    const settings = { STAGING_HOSTS: `root@${production.address}` }
    await assert.rejects(runJob('github', 'preview', { number: '43', settings }), /staging/)
    assert.equal(await listObjects(production, 'shop-pr-'), '')
  })

  test('a host whose key is not known is refused', async () => {
    const event = { number: '43', knownHosts: '/dev/null' }
    await assert.rejects(runJob('gitlab', 'preview', event), /host key/)
  })

  test('the nightly job removes the previews of closed pull requests, and no others', async () => {
    await runJob('github', 'preview', { number: '44' })
    // GitHub's command stands in for GitHub.
    const gh = '#!/bin/sh\ncase $2 in */pulls/44) echo closed ;; *) echo open ;; esac\n'
    await runner.write('/srv/bin/gh', gh)
    await runner.exec(['chmod', '+x', '/srv/bin/gh'])
    await runJob('github', 'remove-closed-previews')
    await untilEqual(() => listObjects(staging, 'shop-pr-44'), '')
    assert.notEqual(await listObjects(staging, 'shop-pr-41'), '')
  })

  test('closing removes all of that preview, and nothing else', async () => {
    await runJob('github', 'remove-preview', { number: '41' })
    await untilEqual(() => listObjects(staging, 'shop-pr-41'), '')
    assert.equal(await fetchVersion('pr-42.preview.test', staging), 'second')
    await assert.rejects(async () => {
      const from = { from: runner, at: staging.address }
      assert.equal((await visit('https://pr-41.preview.test/', from)).status, 200)
    })
    await runJob('gitlab', 'remove-preview', { number: '42' })
    await untilEqual(() => listObjects(staging, 'shop-pr-'), '')
    assert.equal(await fetchVersion('shop.test', production), 'two')
  })

  test('closing a pull request that has no preview succeeds', async () => {
    await runJob('github', 'remove-preview', { number: '43' })
  })
})
