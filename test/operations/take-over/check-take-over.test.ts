import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { requireProject } from '../../../src/operations/project/find-project.ts'
import {
  checkTakeOver,
  listTakenOver,
  observeCompose,
} from '../../../src/operations/take-over/check-take-over.ts'
import type { UpOptions } from '../../../src/operations/up/request.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedHost, serviceView } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { confirmIn } from '../up/verdicts.ts'
import { composeLabels } from './compose-labels.ts'

const FILE = JSON.stringify({
  name: 'shop',
  services: {
    db: { image: 'app' },
    web: { image: 'app' },
    tool: { image: 'app', profiles: ['x'] },
  },
})
const RUN_BY_COMPOSE = /project shop is run by Docker Compose/

/** Compose has these containers, and the project `shop2`. */
const withCompose = async (t: TestContext, running: string[], stopped: string[] = []) => {
  const host = createStockedHost(t, FILE)
  for (const key of ['shop2/db/1', ...running, ...stopped])
    await host.run(key.replaceAll('/', '-'), composeLabels(key), {
      isStopped: stopped.includes(key),
    })
  const project = await requireProject({}, host.context(), 'up')
  /** The names of the containers that an `up` replaces. With `typed`, it runs on a terminal. */
  const decide = async (options: Partial<UpOptions>, typed?: string) => {
    const all = await host.docker.listContainers({ all: true })
    const flags = { services: [], ...options } as UpOptions
    const context = host.context(typed)
    const compose = await observeCompose(project, all, context)
    const up = { project, selected: ['db', 'web'], options: flags, containers: all, compose }
    await confirmIn(context, checkTakeOver(up))
    return compose && listTakenOver(up).map(({ Names }) => Names[0]!.slice(1))
  }
  return { ...host, decide }
}

test('a take-over replaces running and stopped containers, but no one-off and no neighbour', async (t) => {
  const { decide } = await withCompose(t, ['shop/db/1'], ['shop/web/1', 'shop/tool/1', 'shop/db'])
  assert.deepEqual(await decide({ takeOver: true }), ['shop-db-1', 'shop-web-1', 'shop-tool-1'])
})

test('an up that offers a take-over needs a yes on a terminal', async (t) => {
  const { decide } = await withCompose(t, ['shop/db/1'])
  const offer = { offersTakeOver: true }
  assert.deepEqual(await decide(offer, 'y\n'), ['shop-db-1'])
  for (const typed of ['n\n', '\n', undefined])
    await assert.rejects(decide({ ...offer, allowNewFolders: true }, typed), RUN_BY_COMPOSE)
})

test('a command that offers no take-over does not ask', async (t) => {
  await assert.rejects((await withCompose(t, ['shop/db/1'])).decide({}, 'y\n'), RUN_BY_COMPOSE)
})

test('a dry run shows the take-over without a question', async (t) => {
  const { decide } = await withCompose(t, ['shop/db/1'])
  assert.deepEqual(await decide({ offersTakeOver: true, dryRun: true }), ['shop-db-1'])
})

test('--remove-orphans replaces the containers that are not in the file', async (t) => {
  const { decide } = await withCompose(t, ['shop/db/1', 'shop/old/1'])
  const replaced = await decide({ takeOver: true, removeOrphans: true })
  assert.deepEqual(replaced, ['shop-db-1', 'shop-old-1'])
})

test('an ended one-off of a service that is not in the file is no orphan', async (t) => {
  const { decide } = await withCompose(t, ['shop/db/1'], ['shop/old'])
  assert.deepEqual(await decide({ takeOver: true }), ['shop-db-1'])
})

test('it is no take-over if Compose has only left containers over, and the node is not asked', async (t) => {
  const { decide, startNode, requests } = await withCompose(t, [], ['shop/db', 'shop/tool/1'])
  await startNode()
  assert.deepEqual([await decide({ takeOver: true }), requests], [undefined, []])
})

test('a stopped container is only left over if this project has its service deployed', async (t) => {
  const { decide, startNode, answers, docker } = await withCompose(t, [], ['shop/db/1'])
  await startNode()
  answers['/v1/projects'] = { services: ['shop/web', 'shop2/db'].map(serviceView) }
  await assert.rejects(decide({}), RUN_BY_COMPOSE)
  answers['/v1/projects'] = { services: [serviceView('shop/db')] }
  assert.equal(await decide({}), undefined)
  await docker.startContainer('shop-db-1')
  await assert.rejects(decide({}), RUN_BY_COMPOSE)
})

test('a journal makes it a take-over even without containers, but only of its own project', async (t) => {
  const { decide, run } = await withCompose(t, [])
  await run('other', { [PROJECT_LABEL]: 'shop2', [LABEL.helper]: 'take-over' })
  assert.equal(await decide({ takeOver: true }), undefined)
  await run('own', { [PROJECT_LABEL]: 'shop', [LABEL.helper]: 'take-over' })
  assert.deepEqual(await decide({ takeOver: true }), [])
})

test("Serfnode's own containers are not of Compose, although they carry its labels", async (t) => {
  const { decide, run } = await withCompose(t, [])
  for (const label of [LABEL.replica, LABEL.oneOff, LABEL.helper, LABEL.child])
    await run(label, { ...composeLabels('shop/db/1'), [label]: 'shop/db/1' })
  assert.equal(await decide({ takeOver: true }), undefined)
})
