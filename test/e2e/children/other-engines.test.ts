// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { chmodSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  containerState,
  resolveFromHostsFile,
  type TestCluster,
  testCluster,
  untilMembers,
  untilResolved,
  untilState,
} from '../../support/cluster.ts'
import { docker, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { ENGINES, type EngineName } from '../../support/engines/engines.ts'
import { type OtherEngine, startOtherEngine } from '../../support/engines/start.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { untilChild } from '../../support/node.ts'
import { describeComposeProject } from './other-engines-project.ts'

/** `npm run engines` names one engine. The default is the local engine and that of Debian 13. */
const selectedEngine = process.env['SERFNODE_TEST_ENGINE']
const engineNames = selectedEngine === undefined ? [undefined, 'debian-13'] : [selectedEngine]

const isEngine = (name: string): name is EngineName => Object.hasOwn(ENGINES, name)

const WRITE = 'echo row >> /data/rows; exec sleep 1d'
const yml = JSON.stringify({
  secrets: { key: { environment: 'ROLE' } },
  children: {
    db: { image: BASE, command: ['sh', '-c', WRITE], init: true, volumes: ['/data'] },
    web: {
      image: BASE,
      command: 'sleep 1d',
      init: true,
      read_only: true,
      tmpfs: '/run',
      secrets: [{ source: 'key', uid: 7, gid: 8, mode: '0440' }],
    },
  },
})

for (const name of engineNames) {
  const skip = name !== undefined && noLab()
  describe(`a cluster on ${name ?? 'the local engine'}`, { skip }, () => {
    const env = { DOCKER_HOST: process.env['DOCKER_HOST'], TMPDIR: process.env['TMPDIR'] }
    let engine: OtherEngine | undefined
    let cluster: TestCluster
    let db = ''
    let api = ''

    const countRows = async (): Promise<number> =>
      (await inside(cluster.child('db', 'db'), 'cat', '/data/rows')).split('\n').length
    const serfnode = (...command: string[]): Promise<string> => {
      const label = ['--label', `${TEST_LABEL}=${cluster.cluster}`]
      return docker('run', '--rm', ...label, ...SOCKET, IMAGE, ...command)
    }
    const untilUp = async (): Promise<void> => {
      for (const child of ['db', 'web'])
        await untilChild(db, child, { state: 'running', container: cluster.child('db', child) })
      for (const node of [api, db]) await untilResolved(node, 'db', await containerAddress(db))
    }

    before(async () => {
      if (name !== undefined) {
        assert.ok(isEngine(name), `no engine ${name}: ${Object.keys(ENGINES).join(', ')}`)
        engine = await startOtherEngine(name)
        Object.assign(process.env, { DOCKER_HOST: engine.host, TMPDIR: engine.folder })
        console.log(`engine ${name}: ${ENGINES[name].title} ${engine.version}`)
      }
      cluster = testCluster('guest')
      // A rootless engine has to read the files that it mounts.
      chmodSync(cluster.folder, 0o755)
      api = await cluster.start('api', { role: 'api' })
      db = await cluster.start('db', { role: 'db', yml })
    })
    after(async () => {
      // An engine that this test started is removed with all its containers.
      if (!engine) cluster?.[Symbol.dispose]()
      for (const [key, value] of Object.entries(env)) {
        if (value === undefined) delete process.env[key]
        else process.env[key] = value
      }
      await engine?.close()
    })

    test('has nodes and children that resolve each other by name', async () => {
      await untilUp()
      await untilResolved(cluster.child('db', 'web'), 'api', await containerAddress(api))
      const lines = (await serfnode('ps')).split('\n')
      for (const container of [api, db, cluster.child('db', 'db'), cluster.child('db', 'web')]) {
        const rows = lines.filter((line) => line.split(/\s+/).includes(container))
        assert.equal(rows.length, 1, `${container} in:\n${lines.join('\n')}`)
      }
    })

    test('drops the name of a killed node, and restores it after a start', async () => {
      await docker('kill', api)
      await untilResolved(db, 'api', undefined)
      await docker('start', api)
      await untilResolved(db, 'api', await containerAddress(api))
      await untilMembers(api, 2)
    })

    test('keeps the data of children across a node restart', async () => {
      const before = await countRows()
      await docker('restart', '-t', '10', db)
      await untilUp()
      await eventually(async () => assert.ok((await countRows()) > before))
    })

    test('gives a read-only child its secret below a tmpfs', async () => {
      const script = "cat /run/secrets/key; stat -c ' %u:%g %a' /run/secrets/key"
      assert.equal(await inside(cluster.child('db', 'web'), 'sh', '-c', script), 'db 7:8 440')
    })

    test('lists a stopped node as left, and stops its children', async () => {
      await docker('stop', '-t', '10', db)
      await eventually(async () =>
        assert.match(await inside(api, 'serf', 'members'), /^db-\S+\s+\S+\s+left/m),
      )
      for (const child of ['db', 'web']) await untilState(cluster.child('db', child), 'exited')
      assert.equal(await resolveFromHostsFile(api, 'db'), undefined)
    })

    test('passes the data of a removed node to the next node of the same name', async () => {
      await docker('start', db)
      await untilUp()
      const before = await countRows()
      const format = '{{index .Config.Labels "io.serfnode.files"}}'
      const fileVolume = await docker('inspect', '-f', format, cluster.child('db', 'web'))
      await serfnode('rm', db)
      assert.doesNotMatch(await docker('volume', 'ls', '-q'), new RegExp(fileVolume))
      assert.equal(await containerState(cluster.child('db', 'db')), 'absent')
      db = await cluster.start('db', { role: 'db', yml })
      await untilUp()
      await eventually(async () => assert.ok((await countRows()) > before))
    })

    const relays = { skip: name === 'docker-rootless' && 'it serves a single machine' }
    test(
      'is reachable from other hosts through relays, which are removed with their nodes',
      relays,
      async () => {
        const reach = {
          env: { SERFNODE_REACH: 'hosts', SERFNODE_CLUSTER: `${cluster.cluster}-far` },
        }
        const one = await cluster.start('one', { role: 'one', ...reach })
        const two = await cluster.start('two', { role: 'two', ...reach })
        await untilMembers(one, 2)
        await untilMembers(two, 2)
        for (const node of [one, two]) await untilState(`${node}_relay`, 'running')
        await serfnode('rm', one, two)
        await eventually(async () => {
          const { stdout } = await tryDocker(['ps', '-a', '--format', '{{.Names}}'])
          assert.doesNotMatch(stdout, new RegExp(`${one}|${two}`))
        })
      },
    )

    // A host's node is unique on its engine, and the local one is shared with other tests.
    if (name !== undefined) describeComposeProject(() => engine!, /podman|rootless/.test(name))
  })
}
