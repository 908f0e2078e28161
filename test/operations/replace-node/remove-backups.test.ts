import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { listDeployedVersions } from '../../../src/operations/deploy/ensure-node.ts'
import { backUpNode } from '../../../src/operations/replace-node/backup-node.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'

const NODE = { [LABEL.image]: '1.18.0' }

/** The node `web` and its child are set aside, as is the node `web2`. */
const stockBackups = async (t: TestContext) => {
  const host = createStockedHost(t)
  Object.assign(host.docker, { readText: async () => undefined })
  const id = await host.run('web', NODE, { isStopped: true, Volumes: { '/data': {} } })
  await host.run('db', { [LABEL.owner]: id, [LABEL.child]: 'db' }, { isStopped: true })
  await backUpNode(host.docker, id, 'web')
  const backups = host.containers()
  await backUpNode(host.docker, await host.run('web2', NODE), 'web2')
  await host.run('web_before', { ...NODE, [LABEL.deployed]: 'hash' }, { isStopped: true })
  return { ...host, backups }
}

describe('after a replacement was killed', () => {
  test('rm removes the backup of its node first, and no data', async (t) => {
    const host = await stockBackups(t)
    await host.run('web', NODE)
    const [data = ''] = host.volumes()
    const { stdout } = await host.command('rm web')
    assert.deepEqual(stdout.trim().split('\n'), [...host.backups, 'web'])
    assert.ok(host.volumes().includes(data))
  })

  test('rm finds a node of which only the backup is left', async (t) => {
    const host = await stockBackups(t)
    assert.deepEqual(await host.removes('rm -v web'), [...host.backups, 'web:/data'].sort())
  })

  test('rm of the backup keeps its successor', async (t) => {
    const host = await stockBackups(t)
    await host.run('web', NODE)
    assert.deepEqual(await host.removes(`rm ${host.backups[1]}`), host.backups)
  })

  test('the removal of a deployed node takes only the backups that deploy has made', async (t) => {
    const host = await stockBackups(t)
    const id = await host.run('web', { ...NODE, [LABEL.deployed]: 'hash' })
    await backUpNode(host.docker, id, 'web')
    const next = await host.run('web', { ...NODE, [LABEL.deployed]: 'hash' })
    assert.deepEqual(await listDeployedVersions(host.docker, 'web'), [id, next])
  })

  test('down leaves no backup on an idle host', async (t) => {
    const host = createStockedHost(t, 'name: shop\nservices: {db: {image: postgres}}')
    const id = await host.startNode({ [LABEL.byUp]: '1' }, true)
    await host.docker.renameContainer(id, `serfnode-host_before_${id.slice(0, 12)}`)
    await host.startNode({ [LABEL.byUp]: '1' })
    await host.succeed('down')
    assert.deepEqual(host.containers(), [])
  })
})
