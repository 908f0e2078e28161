import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findLeftovers, removeLeftover } from '../../../src/operations/gc/leftover-volumes.ts'
import { findOrphanedHelpers } from '../../../src/operations/gc/orphaned-helpers.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { writeFoundingMarker } from '../../../src/runtime/volumes/founding-marker.ts'
import { printing } from '../../runtime/stocked-engine.ts'
import { createStockedHost } from '../stocked-host.ts'

const childOf = (owner: string, cluster = 'default') => ({
  [LABEL.child]: 'app',
  [LABEL.owner]: owner,
  [LABEL.cluster]: cluster,
})

describe('what gc leaves', () => {
  test('is everything in a dry run, volumes without --volumes, and other clusters', async (t) => {
    const host = createStockedHost(t)
    await host.run('orphan', childOf('gone'))
    await host.run('helper', { [LABEL.helper]: 'relay', [LABEL.owner]: 'gone' })
    await host.leftover('data', 'app', 'gone')
    assert.deepEqual(await host.removes('gc --volumes --dry-run'), [])
    assert.doesNotMatch(await host.succeed('gc --dry-run --json'), /"removed": true/)
    assert.deepEqual(await host.removes('gc --volumes --cluster default2'), [])
    assert.deepEqual(await host.removes('gc --cluster default'), ['orphan'])
    assert.deepEqual(JSON.parse(await host.succeed('gc --json')), [
      { container: 'helper', state: 'running', removed: true },
    ])
    assert.deepEqual(host.containers(), [])
    assert.deepEqual(await host.removes('gc --volumes --json'), ['data', 'data-marker'])
  })

  test('is a helper that the engine does not remove, and then its volume is not left', async (t) => {
    const host = createStockedHost(t)
    const labels = { [LABEL.helper]: 'relay', [LABEL.owner]: 'gone' }
    await host.run('helper', labels, { Volumes: { '/data': {} } })
    const busy = t.mock.method(host.docker, 'removeContainer', async () => assert.fail('busy'))
    const { code, stdout } = await host.command('gc --json')
    assert.deepEqual(
      [code, JSON.parse(stdout)],
      [1, [{ container: 'helper', state: 'running', removed: false, error: 'busy' }]],
    )
    busy.mock.restore()
    assert.deepEqual(await host.removes('gc'), ['helper', 'helper:/data'])
  })

  test('is what a stopped node still needs, and what another helper is removing', async (t) => {
    const host = createStockedHost(t)
    const node = await host.run('web', {}, { isStopped: true })
    await host.run('child', childOf(node))
    await host.run('helper', { [LABEL.helper]: 'relay', [LABEL.owner]: node })
    await host.run('router', { [LABEL.helper]: 'router' })
    await host.run('watched', childOf('gone'))
    await host.run('watcher', { [LABEL.after]: 'gone' })
    await host.leftover('awaited', 'db', 'web')
    await writeFoundingMarker(host.docker, { cluster: 'default', role: 'db', scope: 'web' }, 'done')
    assert.deepEqual(await host.removes('gc --volumes'), [])
    assert.deepEqual(await host.removes('gc --volumes --json'), [])
    assert.match(await host.succeed('gc'), /kept, since its node may need it/)
  })

  test('is the data of replicas while the host has a node of any name', async (t) => {
    const host = createStockedHost(t)
    await host.docker.renameContainer(await host.startNode(), 'mine')
    await host.leftover('data', 'shop/db/1')
    assert.deepEqual(await host.removes('gc --volumes'), [])
    await host.docker.removeContainer('mine', { force: true })
    assert.deepEqual(await host.removes('gc --volumes'), ['data', 'data-marker'])
  })

  test('is a volume that is mounted again after it was listed, with its marker', async (t) => {
    const host = createStockedHost(t)
    await host.leftover('data', 'app', 'gone')
    const [leftover] = await findLeftovers(host.docker)
    await host.run('user', {}, { mounts: [`${host.anonymous('data')}:/data`] })
    assert.deepEqual(await host.removedBy(() => removeLeftover(host.docker, leftover!)), [])
    assert.deepEqual(await findLeftovers(host.docker), [])
  })

  test("is an unused volume, unless it is anonymous and has a node's parent.json", async (t) => {
    const host = createStockedHost(t)
    const parent = '{"inspect":{"Name":"/web"}}'
    const files = {
      named: parent,
      [host.anonymous('shared')]: parent,
      [host.anonymous('awaited')]: parent,
      [host.anonymous('foreign')]: '{"name":"Ann"}',
      [host.anonymous('data')]: '',
    }
    for (const name of Object.keys(files)) await host.docker.createVolume(name)
    await host.run('web')
    await host.leftover('awaited', 'db', 'web')
    Object.assign(host.docker, {
      listImages: async () => [{ Id: 'node' }],
      async *logs(id: string) {
        for (const [index, { Name = '' }] of (await host.observe(id)).mounts.entries())
          if (files[Name]) yield* printing(`${index} ${files[Name]}\n`).output
      },
    })
    assert.deepEqual(await host.removes('gc --volumes --cluster default'), [])
    assert.deepEqual(await host.removes('gc --volumes'), ['shared'])
  })

  test('is not reported as removed if the engine has refused', async (t) => {
    const host = createStockedHost(t)
    await host.run('orphan', childOf('gone'))
    await host.leftover('data', 'app', 'gone')
    const fail = () => Promise.reject(new Error('disk failure'))
    Object.assign(host.docker, { removeContainer: fail, removeVolume: fail })
    const { code, stdout } = await host.command('gc --volumes --json')
    assert.deepEqual([code, stdout.match(/(?<="removed": )\w+/g)], [1, ['false', 'false']])
  })

  test("is a child's awaited volume, even if it is also recorded as its node's", async (t) => {
    const host = createStockedHost(t)
    await host.run('web', { [LABEL.child]: 'other' })
    await host.leftover('awaited', 'db', 'web')
    const labels = { [LABEL.left]: host.anonymous('awaited'), [LABEL.target]: '/data' }
    await host.docker.createVolume('second-marker', { labels })
    await host.leftover('of-node', undefined, 'web')
    await host.docker.createVolume('founded', { labels: { [LABEL.founded]: 'done' } })
    assert.deepEqual(await host.removes('gc --volumes'), ['founded', 'of-node', 'of-node-marker'])
  })

  test('is a helper that has only just begun to read', async (t) => {
    const host = createStockedHost(t)
    await host.run('reader', { [LABEL.helper]: 'reading' })
    assert.equal((await findOrphanedHelpers(host.docker, 60)).length, 0)
    assert.equal((await findOrphanedHelpers(host.docker, 61)).length, 1)
  })

  test('is a helper for paths or a forward that has started, and any lasting one', async (t) => {
    const host = createStockedHost(t)
    for (const helper of ['paths', 'forward', 'anchor', 'doctor']) {
      const Labels = { [LABEL.helper]: helper }
      await host.run(`${helper}-started`, Labels)
      await host.docker.createContainer(`${helper}-created`, { Image: 'app', Labels })
    }
    assert.deepEqual(
      (await findOrphanedHelpers(host.docker, 61)).map(({ container }) => container).sort(),
      ['doctor-created', 'doctor-started', 'forward-created', 'paths-created'],
    )
  })

  test('is a one-off container whose lease was released, and those of other runs', async (t) => {
    const host = createStockedHost(t)
    for (const key of ['shop/web', 'shop/db']) await host.oneOff(key)
    const guard = (stdin: string) =>
      host.removedBy(() => host.command('gc --one-off shop-web-run', stdin))
    assert.deepEqual(await guard('.!'), [])
    assert.deepEqual(await guard('.'), ['shop-web-run'])
  })
})
