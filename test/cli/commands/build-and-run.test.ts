// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { containerState } from '../../support/cluster.ts'
import { docker, inspect, tryDocker } from '../../support/docker.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { createEngineFixture, webYml } from '../engine-fixture.ts'
import { serfnode } from '../harness.ts'

const setup = createEngineFixture('cli-images')
const { cluster, folder, built, ours, ok, project, container: name } = setup

before(setup.removeImages)
after(setup.end)

describe('serfnode build', () => {
  test('builds an image from a folder without a Dockerfile', async () => {
    const dir = await project('web', {
      'serfnode.yml': webYml,
      'conf/app.env': 'FROM_FILE=yes\n',
      '.dockerignore': '*\n',
    })
    const { code, stdout, stderr } = await serfnode(['build', dir, '-t', built, '--from', IMAGE])
    assert.equal(code, 0, stderr)
    assert.equal(stdout, `${built}\n`)
    assert.match(stderr, /^Step 1\/\d+ : FROM /m)
    const { Config } = await inspect(built)
    assert.ok('5000/tcp' in Config.ExposedPorts)
    assert.equal(Config.Labels['io.serfnode.project'], built)
    assert.ok(Config.Labels['io.serfnode.image'])
    const output = await docker('run', '--rm', '--entrypoint', 'cat', built, '/conf/app.env')
    assert.equal(output, 'FROM_FILE=yes')
  })

  test('uses the Dockerfile of the folder, and exposes the ports of its YAML', async () => {
    const dir = await project('plain', {
      Dockerfile: `FROM ${BASE}\nCOPY . /project/`,
      'serfnode.yml': 'children: {app: {image: x, ports: ["8080:80"]}}\n',
    })
    const { image, id } = JSON.parse(await ok('build', dir, '-t', `${built}-plain`, '--json'))
    const { Id, Config } = await inspect(image)
    assert.match(Id, new RegExp(`^sha256:${id.replace('sha256:', '').slice(0, 12)}`))
    assert.deepEqual(Object.keys(Config.ExposedPorts), ['80/tcp'])
  })

  test('adds files that the YAML names and the Dockerfile omits, with the bundles of modules', async () => {
    const dir = await project('named', {
      Dockerfile: `FROM ${BASE}\nCOPY serfnode.yml /serfnode.yml\n`,
      'serfnode.yml': 'handlers: {"user:deploy": ./deploy.sh, "query:load": ./load.ts}\n',
      'deploy.sh': '#!/bin/sh\n',
      'load.ts': "export default { 'query:load': () => '1' }\n",
      '.dockerignore': '*.sh\n',
    })
    const tag = `${built}-plain`
    await ok('build', dir, '-t', tag)
    const output = await docker('run', '--rm', '--entrypoint', 'ls', tag, '/')
    for (const name of ['deploy.sh', 'load.ts', 'load.ts.bundle.mjs']) {
      assert.ok(output.split('\n').includes(name), output)
    }
  })

  test('fails with the message of the engine and the failed step', async () => {
    const dir = await project('broken', {
      Dockerfile: `FROM ${BASE}\nRUN true\nRUN echo to the log; exit 7\n`,
    })
    const { code, stdout, stderr } = await serfnode(['build', dir, '-t', `${built}-broken`])
    assert.deepEqual([code, stdout], [1, ''])
    assert.match(stderr, /^to the log$/m)
    assert.match(
      stderr,
      /^error: build .* at Step 3\/\d+ : RUN echo to the log; exit 7: .*non-zero code: 7$/m,
    )
    assert.equal((await tryDocker(['inspect', `${built}-broken`])).code, 1)
  })

  test('gives a hint if the base image does not exist', async () => {
    const dir = await project('nobase', { 'serfnode.yml': '' })
    const from = `${cluster}-no-such-base`
    const { code, stderr } = await serfnode(['build', dir, '-t', `${built}-broken`, '--from', from])
    assert.equal(code, 1)
    assert.match(stderr, new RegExp(`^error: build .*${from}.*\n.*--from`, 'm'))
  })
})

describe('serfnode run', () => {
  test('rejects invalid settings, wrong images and taken names, and leaves nothing behind', async () => {
    const before = await docker('ps', '-aq', '--filter', `label=io.serfnode.test=${cluster}`)
    const cases: [string[], number, RegExp][] = [
      [[built, '--peer', 'not a peer!'], 2, /^environment: PEER/],
      [[built, '--env', 'SERFNODE_CLUTER=x'], 2, /did you mean "SERFNODE_CLUSTER"/],
      [[BASE], 2, /not based on the image serfnode/],
      [[built, join(folder, 'nope.yml')], 2, /nope\.yml: no such file/],
      [[`${cluster}-no-such-image`], 1, /no-such-image/],
    ]
    for (const [argv, code, message] of cases) {
      const result = await serfnode(['run', '--name', name('wrong'), ...ours, ...argv])
      assert.deepEqual([result.code, result.stdout], [code, ''], result.stderr)
      assert.match(result.stderr, message)
      assert.equal(await containerState(name('wrong')), 'absent')
    }
    const after = await docker('ps', '-aq', '--filter', `label=io.serfnode.test=${cluster}`)
    assert.equal(after, before)
  })

  test('validates the serfnode.yml inside the image', async () => {
    const dir = await project('bad', {
      Dockerfile: `FROM ${IMAGE}\nCOPY bad.yml /serfnode.yml\n`,
      'bad.yml': 'children:\n  app: {imgae: x}\n',
    })
    await ok('build', dir, '-t', `${built}-plain`)
    const { code, stderr } = await serfnode([
      'run',
      `${built}-plain`,
      '--name',
      name('bad'),
      ...ours,
    ])
    assert.equal(code, 2)
    assert.match(stderr, /^\/serfnode\.yml:2:9: .*did you mean "image"/m)
    assert.equal(await containerState(name('bad')), 'absent')
  })

  test('removes a node that exits at startup, and shows why', async () => {
    const env = ['-e', 'SERFNODE_TOKEN_FILE=/nowhere/token']
    const { code, stdout, stderr } = await serfnode([
      'run',
      built,
      '--name',
      name('ends'),
      ...ours,
      ...env,
    ])
    assert.deepEqual([code, stdout], [2, ''], stderr)
    assert.match(stderr, /SERFNODE_TOKEN_FILE: .*\/nowhere\/token/)
    assert.equal(await containerState(name('ends')), 'absent')
  })

  test('replaces a node, and restores the old one if the new one fails', async () => {
    const start = (...more: string[]) =>
      serfnode(['run', built, '--name', name('place'), ...ours, ...more])
    const running = () =>
      docker('ps', '-a', '--format', '{{.ID}} {{.State}}', '--filter', `name=^/${name('place')}$`)
    assert.equal((await start()).code, 0)
    const first = await running()
    assert.equal((await start('--replace', '--role', 'next')).code, 0)
    const second = await running()
    assert.match(second, /^\w+ running$/)
    assert.notEqual(second, first)
    const failed = await start('--replace', '-e', 'SERFNODE_TOKEN_FILE=/nowhere/token')
    assert.equal(failed.code, 2, failed.stderr)
    assert.equal(await running(), second)
    const backupFilter = `name=${name('place')}_before$`
    assert.equal(await docker('ps', '-aq', '--filter', backupFilter), '', 'no backup is left')
    await ok('rm', '--force', name('place'))
  })

  test('explains why a node is not up in time, and leaves it running', async () => {
    // Long enough for its agent to find the reason, even on a busy machine.
    const argv = ['run', IMAGE, '--name', name('late'), '--timeout', '20', '--peer', '192.0.2.1']
    // A cluster without a node, so that no secret can be found.
    const alone = ['--cluster', `${cluster}-alone`, '--label', `io.serfnode.test=${cluster}`]
    const { code, stdout, stderr } = await serfnode([...argv, ...alone])
    assert.deepEqual([code, stdout], [1, ''])
    assert.match(stderr, /^error: start node .*serfnode token.*\n.*serfnode logs -f/m)
    assert.equal(await containerState(name('late')), 'running')
    assert.equal(await ok('rm', '--force', name('late')), name('late'))
  })
})
