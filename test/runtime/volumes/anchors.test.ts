import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { RESYNC_MS } from '../../../src/lib/time.ts'
import { removeStrayAnchors } from '../../../src/operations/down/stray-anchors.ts'
import { anchorVolume, listAnchors } from '../../../src/runtime/volumes/anchors/anchor-container.ts'
import {
  type AnchorPlan,
  createAnchorKeeper,
} from '../../../src/runtime/volumes/anchors/anchor-keeper.ts'
import {
  listVolumeUsers,
  removeHelpers,
  removeWithHelpers,
} from '../../../src/runtime/volumes/copies/copy-volumes.ts'
import { createFakeEngine } from '../fake-engine.ts'

const DATA = { data: ['shop/db'] }

const openHost = async () => {
  const engine = createFakeEngine()
  const docker = { ...engine.docker, version: async () => ({}) } as Docker
  for (const name of ['data', 'other']) await docker.createVolume(name)
  const state = { now: 0, problem: undefined as string | undefined }
  const keeper = createAnchorKeeper({
    docker,
    image: 'serfnode',
    now: () => state.now,
    onApplied: () => {},
    onProblem: (problem) => {
      state.problem = problem
    },
  })
  /** Resolves to the time of the next check. */
  const apply = async (volumes: Record<string, string[]>, rest: Partial<AnchorPlan> = {}) => {
    const plan = {
      volumes: new Map(Object.entries(volumes)),
      exchanged: [],
      projects: ['shop'],
      ...rest,
    }
    keeper.update(plan)
    await keeper.settled()
    return keeper.update(plan)
  }
  const anchored = async () =>
    (await listAnchors(docker)).flatMap(({ volume, isRunning }) => (isRunning ? volume : []))
  return { engine, docker, state, keeper, apply, anchored }
}

describe('the keeper of anchors', () => {
  test('names a service until its anchor is gone, and then has nothing to check', async () => {
    const { engine, keeper, apply, anchored } = await openHost()
    await apply(DATA)
    assert.deepEqual(await anchored(), ['data'])
    const removal = apply({})
    assert.deepEqual(keeper.services(), ['shop/db'])
    assert.equal(await removal, Number.POSITIVE_INFINITY)
    assert.deepEqual([keeper.services(), engine.containers()], [[], []])
    assert.deepEqual(engine.volumes(), ['data', 'other'])
  })

  test('shares its anchor with a handover, even if the engine has only reserved the name so far', async () => {
    const { docker, apply, anchored } = await openHost()
    await apply(DATA)
    const { inspectContainer } = docker
    docker.inspectContainer = () => {
      docker.inspectContainer = inspectContainer
      return inspectContainer('not-shown-yet')
    }
    await anchorVolume({ docker, image: 'serfnode' }, await docker.createVolume('data'))
    assert.deepEqual(await anchored(), ['data'])
  })

  test('anchors no volume that is gone, or that a prune skips anyway', async () => {
    const { engine, docker, apply } = await openHost()
    Object.assign(await docker.createVolume('share'), { Options: { type: 'nfs' } })
    Object.assign(await docker.createVolume('plugin'), { Driver: 'rclone' })
    await apply({ gone: [], share: [], plugin: [] })
    assert.deepEqual(engine.containers(), [])
  })

  test('keeps the anchor of an unknown project, and of a volume in a handover', async () => {
    const { apply, anchored } = await openHost()
    await apply({ ...DATA, other: ['shop2/db'] })
    await apply({}, { projects: [] })
    await apply({}, { exchanged: ['data'] })
    assert.deepEqual(await anchored(), ['data', 'other'])
  })

  test('keeps the anchor of a planned volume when another one is added', async () => {
    const { apply, anchored } = await openHost()
    await apply(DATA)
    await apply({ ...DATA, other: ['shop/web'] })
    assert.deepEqual(await anchored(), ['data', 'other'])
  })

  test('brings back a stopped or removed anchor at its next check, and not earlier', async () => {
    const { docker, state, apply, anchored } = await openHost()
    const both = { ...DATA, other: [] }
    await apply(both)
    await docker.stopContainer('serfnode-anchor-data', { timeoutS: 0 })
    await docker.removeContainer('serfnode-anchor-other', { force: true })
    state.now = await apply({ ...both, gone: [] })
    assert.deepEqual([state.now, await anchored()], [RESYNC_MS, []])
    await apply(both)
    assert.deepEqual(await anchored(), ['data', 'other'])
  })

  test('reports a failure, goes on with other volumes, and tries again', async () => {
    const { engine, state, apply, anchored } = await openHost()
    engine.failNext(new Error('no space left'))
    state.now = await apply({ ...DATA, other: [] })
    assert.match(state.problem ?? '', /do not prune.*no space left/)
    assert.deepEqual(await anchored(), ['other'])
    await apply(DATA)
    assert.deepEqual([state.problem, await anchored()], [undefined, ['data']])
  })

  test('does not take a foreign container of that name for an anchor', async () => {
    const { docker, state, apply } = await openHost()
    await docker.createContainer('serfnode-anchor-data', { Image: 'foreign' })
    await apply(DATA)
    assert.match(state.problem ?? '', /is taken/)
  })
})

describe('an anchor', () => {
  test('is no user of its volume, outlasts the helpers of a transfer, and goes with the volume', async () => {
    const { engine, docker, apply, anchored } = await openHost()
    await apply({ ...DATA, other: [] })
    assert.deepEqual(await listVolumeUsers(docker, ['data']), [])
    await removeHelpers(docker, 'other')
    await removeWithHelpers(docker, 'data')
    assert.deepEqual([engine.volumes(), await anchored()], [['other'], ['other']])
  })

  test('goes with the down of its service, whatever other volumes are in use', async () => {
    const { docker, apply, anchored } = await openHost()
    await apply({ ...DATA, other: ['shop/web'] })
    const volumes = [
      { name: 'data', state: 'unused' },
      { name: 'other', state: 'used' },
    ]
    await removeStrayAnchors('shop', ['db'], {
      docker,
      host: { hosts: async () => ({ volumes }) as never },
    })
    assert.deepEqual(await anchored(), ['other'])
  })

  test('that no node knows goes with down, unless another service or project needs it', async () => {
    const { docker, apply, anchored } = await openHost()
    await apply({ ...DATA, other: ['shop2/db'] })
    const placement = { volumes: [{ name: 'data', state: 'used' }] } as never
    await removeStrayAnchors('shop', undefined, { docker, host: { hosts: async () => placement } })
    await removeStrayAnchors('shop', ['web'], { docker, host: undefined })
    assert.deepEqual(await anchored(), ['data', 'other'])
    await removeStrayAnchors('shop', undefined, { docker, host: undefined })
    assert.deepEqual(await anchored(), ['other'])
  })
})
