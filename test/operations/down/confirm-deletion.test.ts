import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { withWriter } from '../../../src/lib/terminal/screen.ts'
import { downProject } from '../../../src/operations/down/down-project.ts'
import { resolveDownProject, toDownTarget } from '../../../src/operations/down/down-target.ts'
import { createCopyVolume } from '../../../src/runtime/volumes/copies/copy-volumes.ts'
import { hostView } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { stockShops } from '../shop-and-shop2.ts'

const NAMED = { labels: { 'serfnode.cluster': 'live/0123456789abcdef' } }

/** Runs `down -v` on a terminal if something is `typed`. */
const down = async (t: TestContext, typed: string | undefined, flags = {}, cluster = NAMED) => {
  const host = await stockShops(t)
  await host.startNode()
  await createCopyVolume(host.docker, 'shop_data.standby-20270115-020011-ab12', {
    [PROJECT_LABEL]: 'shop',
  })
  host.placement['hosts'] = [hostView('h1', { ...cluster, name: 'alpha' })]
  let shown = ''
  const base = host.context(typed)
  const write = (text: string) => {
    shown += text
  }
  const context = { ...base, err: withWriter(base.err, write) }
  const options = { services: [], volumes: true, ...flags }
  const project = await resolveDownProject(options, context)
  const target = await toDownTarget(project, options, 'all', context)
  const removed = await host.removedBy(() =>
    downProject(target, options, context).catch((error: Error) => write(error.message)),
  )
  return { ...host, shown, removed }
}

describe('down -v on a named cluster', () => {
  test('lists the volumes and copies, and after a no has stopped nothing', async (t) => {
    const { shown, removed, posts, killed, anonymous } = await down(t, '\n', { timeout: 0 })
    assert.deepEqual(shown.split('\n').toSorted(), [
      `  ${anonymous('of-db')} on alpha`,
      '  shop_data on alpha',
      '  shop_data, standby copy on alpha',
      '  shop_uploads on alpha',
      'Delete these volumes from the cluster live? [y/N] nothing was stopped or deleted',
      'this deletes the data of shop for good:',
    ])
    assert.deepEqual([removed, posts, killed], [[], [], []])
  })

  test('refuses without a terminal, and has stopped nothing', async (t) => {
    const { shown, removed, posts, killed } = await down(t, undefined, { timeout: 0 })
    assert.match(shown, /shop_data on alpha.*nothing was stopped or deleted/s)
    assert.deepEqual([removed, posts, killed], [[], [], []])
  })

  test('deletes after a yes', async (t) => {
    assert.ok((await down(t, 'y\n')).removed.includes('shop_data'))
  })

  for (const [when, typed, flags, cluster] of [
    ['with --yes', 'n\n', { yes: true }, NAMED],
    ['with --yes and no terminal', undefined, { yes: true }, NAMED],
    ['if the cluster has no name', 'n\n', {}, { labels: {} }],
    ['if there is no volume to delete', 'n\n', { services: ['debug'] }, NAMED],
    ['without -v', 'n\n', { volumes: false }, NAMED],
  ] as const) {
    test(`does not ask ${when}`, async (t) => {
      const { shown, removed } = await down(t, typed, flags, cluster as typeof NAMED)
      assert.doesNotMatch(shown, /for good|Delete these/)
      assert.ok(removed.includes('shop-debug-1'), shown)
    })
  }
})
