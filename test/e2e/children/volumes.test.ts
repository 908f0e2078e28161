// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { serfnode as runCli } from '../../cli/harness.ts'
import { testCluster, untilState } from '../../support/cluster.ts'
import { docker, inspect, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { containerId, untilChild } from '../../support/node.ts'

const WRITE = 'echo row >> /data/rows; exec sleep 1d'

describe('the data of a child whose image has a volume', () => {
  const cluster = testCluster('data')
  const image = `${cluster.cluster}-image`
  const file = join(cluster.folder, 'serfnode.yml')
  const db = cluster.child('node', 'db')
  let node: string
  let level = 0

  const start = (name = 'node', args: string[] = []): Promise<string> =>
    cluster.start(name, { role: name, args: ['-v', `${file}:/serfnode.yml:ro`, ...args] })
  const write = (overrides: object = {}): void => {
    const environment = { LEVEL: `${++level}` }
    writeFileSync(
      file,
      JSON.stringify({ children: { db: { image, init: true, environment, ...overrides } } }),
    )
  }
  /** Waits until the container of the last `write` runs and the file has this many rows. */
  const untilRows = (expected: number): Promise<void> =>
    untilEqual(async () => {
      const rows = async () => (await inside(db, 'cat', '/data/rows')).split('\n').length
      return [await inside(db, 'printenv', 'LEVEL'), await rows()]
    }, [`${level}`, expected])
  const volume = async (): Promise<string> =>
    (await inspect(db)).Mounts.find(
      ({ Destination }: { Destination: string }) => Destination === '/data',
    ).Name
  const serfnode = (...command: string[]): Promise<string> => {
    const label = ['--label', `${TEST_LABEL}=${cluster.cluster}`]
    return docker('run', '--rm', ...label, ...SOCKET, IMAGE, ...command)
  }
  const volumeExists = async (name: string): Promise<boolean> =>
    (await tryDocker(['volume', 'inspect', name])).code === 0

  before(async () => {
    const id = await docker('create', '--label', `${TEST_LABEL}=${cluster.cluster}`, BASE)
    const command = JSON.stringify(['sh', '-c', WRITE])
    await docker('commit', '-c', 'VOLUME /data', '-c', `CMD ${command}`, id, image)
    await docker('rm', id)
    write()
    node = await start()
    await untilRows(1)
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await tryDocker(['rmi', '-f', image])
  })

  test('survives a changed variable and a node restart', async () => {
    const [id, data] = [await containerId(db), await volume()]
    write()
    await docker('restart', node)
    await untilRows(2)
    assert.notEqual(await containerId(db), id)
    assert.equal(await volume(), data)
  })

  test('passes to the next node of the same name after `docker rm -f` and `serfnode gc`', async () => {
    const data = await volume()
    await docker('rm', '-f', node)
    write()
    await start()
    await untilRows(3)

    await docker('rm', '-f', node)
    const output = await serfnode('gc', '--cluster', cluster.cluster)
    assert.match(output, new RegExp(`left: volume ${data} \\(data of child db of node ${node}`))
    write()
    await start()
    await untilRows(4)
    assert.equal(await volume(), data)
  })

  test('passes to the new node of `serfnode run --replace`', async () => {
    const data = await volume()
    write()
    const clusterFlags = [
      '--cluster',
      cluster.cluster,
      '--label',
      `${TEST_LABEL}=${cluster.cluster}`,
    ]
    const argv = [
      'run',
      IMAGE,
      file,
      '--name',
      node,
      '--replace',
      '--restart',
      'no',
      ...clusterFlags,
    ]
    const { code, stderr } = await runCli(argv)
    assert.equal(code, 0, stderr)
    await untilRows(5)
    assert.equal(await volume(), data)
    assert.equal((await docker('ps', '-aq', '--filter', `name=${node}_before`)).trim(), '')
  })

  test('survives a rebuilt image, which the child gets at the next node restart', async () => {
    const [id, data] = [await containerId(db), await volume()]
    const rebuilt = (await docker('commit', '-c', 'LABEL again=1', db, image)).trim()
    await eventually(async () => {
      const { warnings } = await untilChild(node, 'db', { state: 'running' })
      assert.match(warnings.join(), new RegExp(`newer image ${image}; .*docker restart ${node}`))
    })
    assert.equal(await containerId(db), id)
    await docker('restart', node)
    await untilRows(6)
    assert.deepEqual([(await inspect(db)).Image, await volume()], [rebuilt, data])
    await eventually(async () => {
      const { warnings } = await untilChild(node, 'db', { state: 'running' })
      assert.deepEqual(warnings, [])
    })
  })

  test('in a named volume is shared, with a warning on both nodes', async () => {
    const name = `${cluster.cluster}-named`
    write({ volumes: [`${name}:/data`] })
    const data = await volume()
    await docker('restart', node)
    await untilRows(1)
    const other = await start('other')
    for (const [owner, otherChild] of [
      [node, cluster.child('other', 'db')],
      [other, db],
    ] as const) {
      await eventually(async () => {
        const { warnings } = await untilChild(owner, 'db', { state: 'running' })
        assert.match(
          warnings.join(),
          new RegExp(`shares volume ${name} at /data with ${otherChild} `),
        )
      })
    }
    await serfnode('rm', other)

    assert.match(
      await serfnode('gc', '--cluster', cluster.cluster),
      new RegExp(`left: volume ${data}`),
    )
    assert.equal(await volumeExists(data), true)
    await serfnode('gc', '--cluster', cluster.cluster, '--volumes')
    assert.equal(await volumeExists(data), false)
  })

  test('is removed by `serfnode rm -v`', async () => {
    write()
    await docker('restart', node)
    await untilRows(1)
    const data = await volume()
    await serfnode('rm', '-v', node)
    await untilState(db, 'absent')
    await untilEqual(() => volumeExists(data), false)
  })
})
