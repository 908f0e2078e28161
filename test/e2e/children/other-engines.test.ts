// @test tier=slow needs=docker

import assert from 'node:assert/strict'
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

/** `npm run engines` names one; otherwise the engine at hand, and that of Debian 13. */
const named = process.env['SERFNODE_TEST_ENGINE']
const wanted = named === undefined ? [undefined, 'debian-13'] : [named]

const isEngine = (name: string): name is EngineName => Object.hasOwn(ENGINES, name)

const WRITE = 'echo row >> /data/rows; exec sleep 1d'
const yml = JSON.stringify({
  children: {
    db: { image: BASE, command: ['sh', '-c', WRITE], init: true, volumes: ['/data'] },
    web: { image: BASE, command: 'sleep 1d', init: true },
  },
})

for (const name of wanted) {
  const skip = name !== undefined && noLab()
  describe(`a cluster on ${name ?? 'the engine at hand'}`, { skip }, () => {
    const env = { DOCKER_HOST: process.env['DOCKER_HOST'], TMPDIR: process.env['TMPDIR'] }
    let engine: OtherEngine | undefined
    let cluster: TestCluster
    let db = ''
    let api = ''

    const rows = async (): Promise<number> =>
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
      cluster = testCluster('engine')
      api = await cluster.start('api', { role: 'api' })
      db = await cluster.start('db', { role: 'db', yml })
    })
    after(async () => {
      // What is on an engine of our own goes with it.
      if (!engine) cluster?.[Symbol.dispose]()
      for (const [key, value] of Object.entries(env)) {
        if (value === undefined) delete process.env[key]
        else process.env[key] = value
      }
      await engine?.close()
    })

    test('has nodes that find each other by name, with their children', async () => {
      await untilUp()
      await untilResolved(cluster.child('db', 'web'), 'api', await containerAddress(api))
      const lines = (await serfnode('ps')).split('\n')
      for (const container of [api, db, cluster.child('db', 'db'), cluster.child('db', 'web')]) {
        const rows = lines.filter((line) => line.split(/\s+/).includes(container))
        assert.equal(rows.length, 1, `${container} in:\n${lines.join('\n')}`)
      }
    })

    test('loses the name of a node that is killed, and gets it back', async () => {
      await docker('kill', api)
      await untilResolved(db, 'api', undefined)
      await docker('start', api)
      await untilResolved(db, 'api', await containerAddress(api))
      await untilMembers(api, 2)
    })

    test('has children with their data again after a restart of their node', async () => {
      const before = await rows()
      await docker('restart', '-t', '10', db)
      await untilUp()
      await eventually(async () => assert.ok((await rows()) > before))
    })

    test('hears of a node that is stopped that it has left, and its children have stopped', async () => {
      await docker('stop', '-t', '10', db)
      await eventually(async () =>
        assert.match(await inside(api, 'serf', 'members'), /^db-\S+\s+\S+\s+left/m),
      )
      for (const child of ['db', 'web']) await untilState(cluster.child('db', child), 'exited')
      assert.equal(await resolveFromHostsFile(api, 'db'), undefined)
    })

    test('gives the data of a removed node to the next one of its name', async () => {
      await docker('start', db)
      await untilUp()
      const before = await rows()
      await serfnode('rm', db)
      assert.equal(await containerState(cluster.child('db', 'db')), 'absent')
      db = await cluster.start('db', { role: 'db', yml })
      await untilUp()
      await eventually(async () => assert.ok((await rows()) > before))
    })

    test('is reached from other hosts by relays, which go with their nodes', async () => {
      const reach = { env: { SERFNODE_REACH: 'hosts', SERFNODE_CLUSTER: `${cluster.cluster}-far` } }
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
    })
  })
}
