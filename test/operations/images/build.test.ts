// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { BASE } from '../../support/images.ts'
import { openRegistry } from '../../support/registry.ts'
import { type BuildFixture, openBuildFixture } from './build-fixture.ts'
import { testCommonBuildKeys } from './build-stories.ts'

describe('compose build on the local engine', () => {
  let fixture: BuildFixture
  before(async () => {
    fixture = await openBuildFixture('compose-build')
  })
  after(() => fixture?.close())

  testCommonBuildKeys(() => fixture)

  test("the Docker CLI's proxies are build arguments, below those of the file and of the flags", async () => {
    const { begin, compose, run, docker, project } = fixture
    const proxies = { default: { httpProxy: 'http://ann:hush@proxy.test', noProxy: 'all' } }
    await begin(
      { services: { app: { build: { args: { no_proxy: 'file', A: 'file', B: 'file' } } } } },
      {
        'docker/config.json': { proxies },
        Dockerfile: `FROM ${BASE}\nARG A\nARG B\nRUN echo $HTTP_PROXY $NO_PROXY $no_proxy $A $B >/facts`,
      },
    )
    const flags = ['--build-arg', 'A=flag', '--build-arg', 'B', '--no-cache', '--quiet']
    assert.equal(await compose(['build', ...flags], { B: 'shell' }), '')
    assert.equal(await run('app', 'cat /facts'), 'http://ann:hush@proxy.test all file flag shell')
    assert.doesNotMatch(await docker('history', '--no-trunc', `${project}-app`), /hush/)
  })

  test('a context may be the URL of an archive, whose login is never printed', async (t) => {
    const { begin, compose, tryCompose, run, path, write } = fixture
    await begin({}, { 'app/Dockerfile': `FROM ${BASE}\nCOPY it /`, 'app/it': 'from the archive' })
    const archive = execFileSync('tar', ['-cz', '-C', path('app'), '.'])
    const server = createServer(({ url }, response) =>
      url === '/app.tgz' ? response.end(archive) : response.writeHead(404).end(),
    ).listen(0, '127.0.0.1')
    t.after(() => server.close())
    await once(server, 'listening')
    const site = `http://ann:hush@127.0.0.1:${(server.address() as AddressInfo).port}`
    const services = { app: { build: `${site}/app.tgz` }, lost: { build: `${site}/lost.tgz` } }
    await write({ 'compose.yaml': { services } })
    const output = await compose(['build', 'app'])
    assert.equal(await run('app', 'cat /it'), 'from the archive')
    const { code, stderr } = await tryCompose(['build', 'lost'])
    assert.equal(code, 1)
    assert.doesNotMatch(output + stderr, /hush/)
  })

  test('a context may be a Git repository, or a folder of one', async (t) => {
    const { begin, compose, run, path } = fixture
    const port = await freePort()
    const context = `git://127.0.0.1:${port}/repo`
    const services = {
      root: { build: `${context}#release` },
      folder: { build: `${context}#release:sub` },
      inline: {
        build: {
          context: `${context}#release`,
          dockerfile_inline: `FROM ${BASE}\nCOPY sub/it /inline`,
        },
      },
    }
    const Dockerfile = `FROM ${BASE}\nCOPY it /`
    await begin(
      { services },
      {
        'repo/Dockerfile': Dockerfile,
        'repo/it': 'root',
        'repo/sub/Dockerfile': Dockerfile,
        'repo/sub/it': 'sub',
      },
    )
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=ann', '-c', 'user.email=ann@example.org', ...args], {
        cwd: path('repo'),
        stdio: 'pipe',
      })
    git('init', '-b', 'release')
    git('add', '.')
    git('commit', '-m', 'first')
    const listen = ['--listen=127.0.0.1', `--port=${port}`, '--export-all', `--base-path=${path()}`]
    const daemon = spawn('git', ['daemon', ...listen], { stdio: 'ignore' })
    t.after(() => daemon.kill())
    await eventually(() => git('ls-remote', context))
    await compose(['build'])
    assert.deepEqual(
      [
        await run('root', 'cat /it'),
        await run('folder', 'cat /it'),
        await run('inline', 'cat /inline'),
      ],
      ['root', 'sub', 'sub'],
    )
  })

  test('a push needs the login, and sends the image under all its tags', async (t) => {
    const { begin, compose, tryCompose, docker, write } = fixture
    const registry = await openRegistry()
    const image = `${registry.at}/app`
    t.after(registry.close)
    const dockerfile_inline = `FROM ${registry.at}/public\nLABEL a=b`
    const build = { dockerfile_inline, tags: [`${image}:v1`] }
    await begin({ services: { app: { image, build } } })
    t.after(() => docker('rmi', image, `${image}:v1`))
    const refused = await tryCompose(['build', '--push'])
    assert.match(refused.stderr, /^error: app: push .*\n.*docker login/m)
    assert.equal((await tryCompose(['push', '--ignore-push-failures'])).code, 0)
    await write({ 'docker/config.json': { auths: { [registry.at]: registry.login } } })
    await compose(['push'])
    assert.deepEqual(
      registry.tags().filter((tag) => tag.startsWith('app:')),
      ['app:latest', 'app:v1'],
    )
  })
})
