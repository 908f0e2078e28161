// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { serfnode } from '../../cli/harness.ts'
import { testCluster, untilState } from '../../support/cluster.ts'
import { docker, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { type DockerProxy, startDockerProxy } from '../../support/docker-proxy.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { containerId, readLog, untilChild } from '../../support/node.ts'

/** The message of Docker 20.10 on a full disk. A test cannot fill the disk of this machine. */
const DISK_FULL =
  'write /var/lib/docker/overlay2/b8e6d135346d0afda2c4626ef7cafc7d91cd913533b9ea4b372986bdf3966331-init/link: no space left on device'

describe('an engine error comes with a hint', () => {
  const cluster = testCluster('advice')
  const folder = join(cluster.folder, 'engine')
  const socketPath = join(folder, 'docker.sock')
  let proxy: DockerProxy
  before(async () => {
    mkdirSync(folder)
    proxy = await startDockerProxy({ socketPath })
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await proxy.close()
  })
  const clusterFlags = ['--cluster', cluster.cluster, '--label', `${TEST_LABEL}=${cluster.cluster}`]

  test('when the image does not exist', async () => {
    const { code, stdout, stderr } = await serfnode(['run', 'sntest-advice-no-such-image'])
    assert.deepEqual([code, stdout], [1, ''])
    assert.match(
      stderr,
      /^error: start a node from sntest-advice-no-such-image: pull image .*\ncheck the name with: docker images/m,
    )
  })

  test('when access to the socket is denied', async () => {
    const nobody = ['--user', '65534:65534', ...SOCKET, '--label', 'io.serfnode.helper=cli']
    const { code, stdout, stderr } = await tryDocker(['run', '--rm', ...nobody, IMAGE, 'ps'])
    assert.deepEqual([code, stdout], [1, ''])
    assert.match(
      stderr,
      /^error: [^\n]*permission denied \(\/var\/run\/docker\.sock\)[^\n]*\nrun this as root, or let the user use Docker/,
    )
  })

  test('when a port is in use, naming the port to change', async () => {
    const holder = cluster.container('holder')
    const label = ['--label', `${TEST_LABEL}=${cluster.cluster}`]
    await docker('run', '-d', '--init', '--name', holder, ...label, '-p', '80', BASE, 'sleep', '1d')
    const port = (await docker('port', holder, '80')).split('\n')[0]?.split(':').at(-1)
    const name = cluster.container('late')
    const argv = ['run', IMAGE, '--name', name, ...clusterFlags, '-p', `${port}:8080`]
    const { code, stderr } = await serfnode(argv)
    assert.equal(code, 1)
    assert.match(
      stderr,
      /port is already allocated\npublish it elsewhere: -p OTHER:8080; to see which container uses it: docker ps/,
    )
    await untilState(name, 'absent')
  })

  test('when the disk is full', async () => {
    const fault = { type: 'status', status: 500, message: DISK_FULL } as const
    const heal = proxy.fault({ method: 'POST', path: /^\/containers\/create/, fault })
    const overrides = { docker: async () => connectDocker({ socketPath }) }
    const { code, stderr } = await serfnode(['run', IMAGE, ...clusterFlags], overrides)
    heal()
    assert.equal(code, 1)
    assert.match(
      stderr,
      /^error: [^\n]*no space left on device\n[^\n]*disk is full: docker system df/,
    )
  })

  test('when a child exits at once, and such a node does not replace a working one', async () => {
    const yaml = (name: string, command: string): string => {
      const file = join(cluster.folder, name)
      const child = { image: BASE, init: true, command: ['sh', '-c', command] }
      writeFileSync(file, JSON.stringify({ children: { app: child } }))
      return file
    }
    const bad = yaml('bad.yml', 'echo no DATABASE_URL; exit 1')
    const good = yaml('good.yml', 'exec sleep 1d')
    const run = (file: string, ...flags: string[]) =>
      serfnode(['run', IMAGE, file, '--name', cluster.container('shop'), ...clusterFlags, ...flags])

    const plain = await run(bad)
    assert.equal(plain.code, 0, plain.stderr)
    assert.match(plain.stderr, /^warning: child app: .*exited with code 1.*\n {2}no DATABASE_URL$/m)
    const working = await run(good, '--replace', '--wait')
    assert.equal(working.code, 0, working.stderr)
    const id = await containerId(cluster.container('shop'))
    const failed = await run(bad, '--replace', '--timeout', '30')
    assert.deepEqual([failed.code, failed.stdout], [1, ''])
    assert.match(failed.stderr, /^error: start node \S+: child app: .*exited with code 1/m)
    assert.equal(await containerId(cluster.container('shop')), id)
    await untilChild(cluster.container('shop'), 'app', { state: 'running' })
  })

  test('when a child does not start, in its status and in the log', async () => {
    const full = cluster.child('node', 'full')
    const path = new RegExp(`^/containers/create\\?name=${full}`)
    proxy.fault({ path, fault: { type: 'status', status: 500, message: DISK_FULL } })
    const children = {
      missing: { image: 'sntest-advice-no-such-image' },
      never: { image: 'sntest-advice-no-such-image', pull: 'never' },
      odd: { image: BASE, command: 'sntest-no-such-program' },
      full: { image: BASE, command: 'sleep 1d' },
    }
    const node = await cluster.start('node', {
      yml: JSON.stringify({ children }),
      socket: false,
      env: { DOCKER_SOCKET: '/engine/docker.sock' },
      args: ['-v', `${folder}:/engine`],
    })
    const expected: [child: string, reason: RegExp][] = [
      [
        'missing',
        /^image sntest-advice-no-such-image is missing: .*\(.*docker build(,| or) docker pull/,
      ],
      [
        'never',
        /^image sntest-advice-no-such-image is missing \(pull is "never": get the image with docker build/,
      ],
      ['odd', /executable file not found.*\(the image has no such program/],
      ['full', /no space left on device \(the engine's disk is full: docker system df/],
    ]
    for (const [child, reason] of expected) {
      const { last_reason = '' } = await untilChild(node, child, { state: 'backoff' })
      assert.match(last_reason, reason)
      await eventually(async () => assert.match(await readLog(node), reasonInLog(child, reason)))
    }
    const { stdout } = await serfnode(['status', node], { columns: 80 })
    assert.match(stdout.replace(/\s+/g, ' '), /disk is full: docker system df shows what uses it\)/)
  })
})

/** The log is JSON, in which quotes are escaped. */
const reasonInLog = (child: string, { source }: RegExp): RegExp =>
  new RegExp(`"msg":"child ${child}: .*${source.replace(/^\^/, '').replaceAll('"', '\\\\"')}`)
