import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createCatalog } from '../../src/cluster/catalog/catalog.ts'
import { STATE_TABLE } from '../../src/cluster/catalog/tags.ts'
import { createDepartures } from '../../src/host/departures.ts'
import { createRemovalWatcher } from '../../src/host/removal-watcher.ts'
import { successorId } from '../../src/scheduler/host-removal.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import { listedMember } from '../cluster/catalog/random.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { createMemoryStore, syncingView } from './fixtures.ts'

const viewWithout = (id: string): ClusterView => {
  const view = syncingView()
  const removal = { removed: { member: `${id}.1`, at: 0 }, forgottenUntil: 1 }
  return { ...view, state: { ...view.state, hostSpecs: new Map([[id, removal]]) } }
}

const setUp = (t: TestContext, isNew: boolean) => {
  const store = createMemoryStore({ id: 'h1' })
  const [leave, reopen] = [t.mock.fn(async () => {}), t.mock.fn()]
  const watch = createRemovalWatcher({
    isNew,
    store,
    leave,
    reopen,
    onProblem: () => {},
    log: recordingLogger(),
  })
  const see = async (view: ClusterView) => {
    const acts = watch(view)
    await setImmediate()
    return {
      acts,
      id: store.current().id,
      leaves: leave.mock.callCount(),
      reopens: reopen.mock.callCount(),
    }
  }
  return { see, leave }
}

describe('the removal of a host', () => {
  test('leaves the other hosts in the cluster', async (t) => {
    assert.deepEqual(await setUp(t, false).see(viewWithout('h2')), {
      acts: true,
      id: 'h1',
      leaves: 0,
      reopens: 0,
    })
  })

  test('makes its node try to leave until that has worked', async (t) => {
    const { see, leave } = setUp(t, false)
    leave.mock.mockImplementationOnce(() => Promise.reject(new Error('Serf is down')))
    const view = viewWithout('h1')
    await see(view)
    await see(view)
    assert.deepEqual(await see(view), { acts: true, id: 'h1', leaves: 2, reopens: 0 })
  })

  test('gives a new node on its engine another id', async (t) => {
    assert.deepEqual(await setUp(t, true).see(viewWithout('h1')), {
      acts: false,
      id: successorId('h1'),
      leaves: 0,
      reopens: 1,
    })
  })

  test('marks its failed member as left, and no other', () => {
    const catalog = createCatalog({ self: 'h1.1' })
    const members = [2, 3].map((n) =>
      listedMember(n, { status: 'failed', tags: { [STATE_TABLE]: `h${n}` } }),
    )
    catalog.apply(members)
    const left: string[] = []
    const forceLeave = async (id: string) => void left.push(id)
    const follow = createDepartures({
      catalog,
      setDeparted: () => {},
      forceLeave,
      log: recordingLogger(),
    })
    follow(viewWithout('h2').state)
    assert.deepEqual(left, [members[0]!.name])
  })
})
