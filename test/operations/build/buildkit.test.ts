// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { createEngineFixture } from '../../cli/engine-fixture.ts'
import { serfnode } from '../../cli/harness.ts'
import { docker, inspect, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { openRegistry } from '../../support/registry.ts'

const setup = createEngineFixture('cli-buildkit')
const { built, ok, project } = setup
const runInImage = (...command: string[]) =>
  docker('run', '--rm', '--entrypoint', command[0] ?? '', built, ...command.slice(1))

before(setup.removeImages)
after(setup.end)

describe('a Dockerfile that needs BuildKit', () => {
  test('is built with BuildKit, including the files and ports of its YAML', async () => {
    const dir = await project('mounts', {
      Dockerfile: `FROM ${BASE} AS first
RUN --mount=type=cache,target=/cache date >/cache/it; echo said in the first >/first
FROM ${BASE}
COPY --chmod=751 run.sh big /
COPY --from=first /first /first
ARG TARGETARCH
RUN echo "for $TARGETARCH"; printf 'no end of line'
RUN echo last`,
      'run.sh': '#!/bin/sh\n',
      'serfnode.yml':
        'handlers: {"user:deploy": ./deploy.sh}\nchildren: {app: {image: x, ports: ["8080:80"]}}\n',
      'deploy.sh': '#!/bin/sh\n',
      big: 'x'.repeat(2_000_000),
      '.dockerignore': 'deploy.sh\n',
    })
    const { code, stdout, stderr } = await serfnode([
      'build',
      dir,
      '-t',
      built,
      '--json',
      '--no-cache',
    ])
    assert.equal(code, 0, stderr)
    assert.match(stderr, /^Step first 2\/2 : RUN --mount/m)
    assert.match(stderr, /^Step 4\/\d : RUN .*\nfor (amd64|arm64)\nno end of line\nStep 5\/\d : /m)
    const { Id, Config } = await inspect(built)
    assert.equal(JSON.parse(stdout).id, Id)
    assert.deepEqual(Object.keys(Config.ExposedPorts), ['80/tcp'])
    assert.equal(Config.Labels['io.serfnode.project'], built)
    assert.match(
      await runInImage('ls', '-l', '/run.sh', '/first', '/deploy.sh', '/big'),
      /^-rwxr-x--x /m,
    )
    const again = await serfnode(['build', dir, '-t', built])
    assert.match(again.stderr, /RUN echo last\n ---> Using cache\n/)
  })

  test('can use a base image whose ONBUILD triggers need BuildKit', async () => {
    const base = `${built}-plain`
    const plain = await project('base', {
      Dockerfile: `FROM ${BASE}\nONBUILD COPY --chmod=700 . /own\n`,
    })
    await ok('build', plain, '-t', base)
    const dir = await project('user', { Dockerfile: `FROM ${base}\n` })
    await ok('build', dir, '-t', built)
    assert.match(await runInImage('ls', '-l', '/own'), /^-rwx------ .* Dockerfile$/m)
  })

  test('reports the failed step, even while another step runs in parallel', async () => {
    const dir = await project('broken', {
      Dockerfile: `FROM ${BASE} AS other
RUN --mount=type=tmpfs,target=/x while sleep 0.1; do echo beside; done
FROM ${BASE}
RUN sleep 1; exit 7
COPY --from=other /etc/hostname /x`,
    })
    const { code, stderr } = await serfnode(['build', dir, '-t', `${built}-broken`])
    assert.equal(code, 1)
    assert.match(stderr, /^error: build .* at Step 2\/3 : RUN sleep 1; exit 7: .*exit code: 7$/m)
    assert.equal((await tryDocker(['inspect', `${built}-broken`])).code, 1)
  })

  test('stops building when the command is interrupted', async () => {
    const sleep = `sleep 98.${process.pid}`
    const dir = await project('stopped', {
      Dockerfile: `FROM ${BASE}\nRUN --mount=type=tmpfs,target=/x ${sleep}\n`,
    })
    const running = async () =>
      (
        await docker(
          'run',
          '--rm',
          '--pid',
          'host',
          BASE,
          'sh',
          '-c',
          'cat /proc/[0-9]*/cmdline | tr "\\0" " "',
        )
      ).includes(sleep)
    const stop = new AbortController()
    const build = serfnode(['build', dir, '-t', `${built}-broken`], { signal: stop.signal })
    await eventually(async () => assert.ok(await running()))
    stop.abort()
    await build
    await eventually(async () => assert.ok(!(await running())))
  })

  test('pulls its base image from a registry, logging in where required', async () => {
    const registry = await openRegistry()
    const { at, login } = registry
    try {
      const dir = await project('pulled', {
        Dockerfile: `FROM ${at}/public AS public\nFROM ${at}/private\nCOPY --chmod=600 --from=public /from /too\n`,
      })
      const build = async (known: boolean) => {
        const forImage = async (ref: string) => (known && ref.startsWith(at) ? login : undefined)
        const logins = { forImage, all: async () => ({}) }
        const engine = connectDocker({ socketPath: '/var/run/docker.sock', logins })
        return serfnode(['build', dir, '-t', built], { docker: async () => engine })
      }
      const refused = await build(false)
      assert.equal(refused.code, 1)
      assert.match(refused.stderr, /401 Unauthorized/)
      const { code, stderr } = await build(true)
      assert.equal(code, 0, stderr)
      assert.equal((await inspect(built)).RootFS.Layers.length, 2)
    } finally {
      registry.close()
    }
  })
})
