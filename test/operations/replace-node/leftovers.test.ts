import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { ensureNode } from '../../../src/operations/deploy/ensure-node.ts'
import { backUpNode, restoreNode } from '../../../src/operations/replace-node/backup-node.ts'
import { withRecoveredNode } from '../../../src/operations/replace-node/recover-node.ts'
import { createNodeSession } from '../../../src/operations/replace-node/session.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createNodeEngine, type NodeEngine } from './node-engine.ts'

const NODE = { [LABEL.image]: '1.18.0' }
const DEPLOYED = { ...NODE, [LABEL.deployed]: 'hash' }

const recover = async ({ execute }: NodeEngine): Promise<void> => {
  const { error } = await execute((docker, context) =>
    withRecoveredNode(
      { name: 'web', image: 'web' },
      createNodeSession(docker, 60_000, context),
      async () => {},
    ),
  )
  assert.ifError(error)
}

/** Resolves to its name. */
const stockBackup = async ({ docker, run }: NodeEngine): Promise<string> => {
  const id = await run('web', DEPLOYED, { isStopped: true })
  await backUpNode(docker, id, 'web')
  return (await docker.inspectContainer(id)).Name.slice(1)
}

describe('the recovery of a node', () => {
  const neighbours = [
    ['keeps a running node whose name ends like a backup', 'web_before', DEPLOYED, false, []],
    ["keeps a user's node whose name ends like a backup", 'web_before', NODE, true, []],
    ['keeps a node with another id in its name', 'web_before_0123456789ab', DEPLOYED, true, []],
    ['keeps a node NAME_new that up has not started', 'web_new', DEPLOYED, true, []],
    ['keeps a node NAME_old that up has not started', 'web_old', DEPLOYED, true, []],
    ['keeps the backup of another node', 'web2_before', DEPLOYED, true, []],
    ['keeps a stopped node whose name ends like a backup', 'web_before', DEPLOYED, true, []],
  ] as const
  for (const [title, name, labels, isStopped, removed] of neighbours) {
    test(title, async () => {
      const engine = createNodeEngine('hosts')
      await engine.run('web', DEPLOYED)
      await engine.run(name, labels, { isStopped, Volumes: { '/data': {} } })
      assert.deepEqual(await engine.removedBy(() => recover(engine)), removed)
    })
  }

  test('keeps a node that the user has created and not started', async () => {
    const engine = createNodeEngine('hosts')
    await engine.docker.createContainer('web', { Image: 'web' })
    assert.deepEqual(await engine.removedBy(() => recover(engine)), [])
  })

  test('keeps the data of a successor that no longer starts', async () => {
    const engine = createNodeEngine('hosts')
    const backup = await stockBackup(engine)
    engine.state.build = 'exits'
    const { Id } = await engine.docker.createContainer('web', {
      Image: 'web',
      Volumes: { '/data': {} },
    })
    await engine.docker.startContainer(Id)
    assert.deepEqual(await engine.removedBy(() => recover(engine)), [backup])
  })

  test('keeps a successor that cannot be checked because the engine fails', async (t) => {
    const engine = createNodeEngine('hosts')
    const backup = await stockBackup(engine)
    await engine.run('web', DEPLOYED)
    const refuse = () => Promise.reject(new DockerError('denied', 'not allowed'))
    t.mock.method(engine.docker, 'readText', refuse, { times: 1 })
    await assert.rejects(recover(engine), /not allowed/)
    assert.deepEqual(engine.containers(), ['web', backup])
  })

  test('keeps a successor whose backup was removed meanwhile', async () => {
    const engine = createNodeEngine('hosts')
    await engine.run('web', DEPLOYED)
    await assert.rejects(restoreNode(engine.docker, 'removed', 'web'), { code: 'not-found' })
    assert.deepEqual(engine.containers(), ['web'])
  })

  test("by deploy does not take a user's node for a successor", async () => {
    const engine = createNodeEngine('hosts')
    const backup = await stockBackup(engine)
    await engine.run('web', NODE)
    const deployment = { node: { name: 'web', image: 'web' } } as never
    const { error } = await engine.execute((docker, context) =>
      ensureNode(deployment, createNodeSession(docker, 60_000, context)),
    )
    assert.match(String(error), /was not created by deploy/)
    assert.deepEqual(engine.containers(), ['web', backup])
  })

  test('restores a backup that has no successor, with its children', async () => {
    const engine = createNodeEngine('hosts')
    const owner = await engine.run('web', DEPLOYED, { isStopped: true })
    await engine.run('db_app_web', { [LABEL.owner]: owner, [LABEL.child]: 'db' })
    await backUpNode(engine.docker, owner, 'web')
    await engine.run('mq_app_web', { [LABEL.owner]: owner, [LABEL.child]: 'mq' })
    await recover(engine)
    assert.deepEqual(engine.containers(), ['db_app_web', 'mq_app_web', 'web'])
  })
})
