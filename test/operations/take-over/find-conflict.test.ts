import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { ProjectOptions } from '../../../src/operations/project/find-project.ts'
import {
  type CommandSubject,
  findComposeConflict,
} from '../../../src/operations/take-over/guard.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'
import { composeLabels } from './compose-labels.ts'

const FILE = JSON.stringify({
  name: 'shop',
  services: {
    db: { image: 'app' },
    web: { image: 'app' },
    tool: { image: 'app', profiles: ['x'] },
  },
})
const REFUSAL = 'project shop is run by Docker Compose'

const withCompose = async (t: TestContext, { key = 'shop/db/1', isStopped = false } = {}) => {
  const host = createStockedHost(t, FILE)
  await host.run(key.replaceAll('/', '-'), composeLabels(key), {
    isStopped,
    mounts: ['shop_data:/data'],
  })
  return host
}

/** Why the guard refuses a command about `names`, if it does. */
const findConflict = async (
  host: ReturnType<typeof createStockedHost>,
  subject: CommandSubject,
  options: ProjectOptions = {},
) => (await findComposeConflict(subject, options, host.context()))?.message

test('a command about something else than the containers of Compose goes on', async (t) => {
  const host = await withCompose(t)
  await host.run('blog-api-1', composeLabels('blog/api/1'), { mounts: ['shared:/data'] })
  for (const name of ['web', 'shop/web', 'api', 'blog', 'shop_data'])
    assert.equal(await findConflict(host, { names: [name] }), undefined, name)
  assert.equal(await findConflict(host, { names: ['shared'], takesVolumes: true }), undefined)
  assert.match(String(await findConflict(host, { names: ['web', 'blog/api'] })), /^project blog/)
})

test('a service of Compose whose name ends like a replica is recognized', async (t) => {
  const host = await withCompose(t, { key: 'shop/php8.2/1' })
  assert.match(String(await findConflict(host, { names: ['php8.2'] })), /^project shop/)
})

test('the profiles of this file say nothing about another project', async (t) => {
  const host = await withCompose(t, { key: 'blog/api/1', isStopped: true })
  assert.match(String(await findConflict(host, { names: ['blog/api'] })), /^project blog/)
})

test('a running container of Compose refuses commands, whatever its profile', async (t) => {
  for (const key of ['shop/tool/1', 'shop/db'])
    assert.equal(await findConflict(await withCompose(t, { key }), { names: [] }), REFUSAL)
})

test('a node that Compose has started refuses a command that is not about nodes', async (t) => {
  const host = createStockedHost(t, FILE)
  await host.run('shop-db-1', { ...composeLabels('shop/db/1'), [LABEL.image]: '1.18.0' })
  assert.equal(await findConflict(host, { names: [] }), REFUSAL)
})

test('a file that cannot be read leaves -p to name the project', async (t) => {
  const host = await withCompose(t)
  const file = ['missing.yaml']
  assert.equal(await findConflict(host, { names: [] }, { file }), undefined)
  const conflict = await findConflict(host, { names: [] }, { file, projectName: 'shop' })
  assert.match(String(conflict), /^project shop/)
})

test('without a node, only a replica of the same project makes a stopped container a leftover', async (t) => {
  const host = await withCompose(t, { isStopped: true })
  await host.replica('shop2/db/1')
  assert.equal(await findConflict(host, { names: [] }), REFUSAL)
  await host.replica('shop/web/1')
  assert.equal(await findConflict(host, { names: [] }), undefined)
})

test('without containers of Compose, the guard reads no file', async (t) => {
  const host = createStockedHost(t, FILE)
  await host.replica('shop/db/1')
  const read: unknown[] = []
  const options = new Proxy({}, { get: (_, key) => void read.push(key) })
  assert.deepEqual([await findConflict(host, { names: [] }, options), read], [undefined, []])
})
