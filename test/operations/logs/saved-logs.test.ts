import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { withWriter } from '../../../src/lib/terminal/screen.ts'
import { deleteSavedLogs, openPreviousLogs } from '../../../src/operations/logs/previous-logs.ts'
import { createStockedCluster } from '../../cli/stocked-cluster.ts'
import { previousLog } from '../../runtime/logs/previous-log.ts'

const openHosts = async (t: TestContext) => {
  const cluster = await createStockedCluster(t)
  const { h1, h2, routes } = cluster
  const asked: string[] = []
  routes['/v1/previous-logs'] = ({ self, tail }) => {
    asked.push(`${self} ${tail}`)
    return previousLog({ id: self, service: self === 'h1' ? 'web' : 'db' }, `on ${self}`)
  }
  const engines = [h1, h2].map(({ docker }, index) => ({ docker, host: `h${index + 1}` }))
  const warnings: string[] = []
  const open = (signal = h1.context().signal) => {
    const context = h1.context()
    const err = withWriter(context.err, (text) => warnings.push(text.trimEnd()))
    return openPreviousLogs(engines, { ...context, err, signal })
  }
  return { ...h1, ...cluster, asked, warnings, open }
}

test('the lines of a listed container are read from its host only', async (t) => {
  const { open, asked, routes } = await openHosts(t)
  const reader = open()
  const listed = (await reader.query({ tail: 0 })).filter(({ host }) => host === 'h2')
  assert.equal((await reader.read(listed, { tail: 5 })).length, 1)
  assert.deepEqual(asked.sort(), ['h1 0', 'h2 0', 'h2 5'])
  routes['/v1/previous-logs'] = () => previousLog({ id: 'newer' })
  assert.deepEqual(await reader.read(listed, { tail: 5 }), [])
})

test('--previous reads all hosts, and with a name only that service', async (t) => {
  const { succeed } = await openHosts(t)
  assert.deepEqual((await succeed('logs --previous')).match(/(?<=\| )on h\d/g), ['on h1', 'on h2'])
  assert.deepEqual((await succeed('logs --previous db')).match(/(?<=\| )on h\d/g), ['on h2'])
})

test('a machine that is no host is left out silently, and a stopped node with a warning', async (t) => {
  const { open, h1, h2, warnings } = await openHosts(t)
  await h1.docker.removeContainer(h1.node, { force: true })
  await h2.docker.stopContainer(h2.node, { timeoutS: 1 })
  assert.deepEqual(await open().query({}), [])
  assert.match(warnings.join('\n'), /^warning: .* of h2 are left out: .* is stopped.*$/)
  await assert.rejects(open(AbortSignal.abort()).query({}), { name: 'AbortError' })
})

test("a release is named among its own service's, and only if its number is ambiguous", async (t) => {
  const { open, routes } = await openHosts(t)
  const release = { project: 'shop', service: 'web', number: 2, id: 'r', host: 'h1' }
  const others = [{ project: 'blog' }, { service: 'db' }].map((each) => ({
    ...release,
    ...each,
    number: 7,
  }))
  routes['/v1/previous-logs'] = () => previousLog({ release_id: 'r' })
  routes['/v1/releases'] = () => ({ releases: [...others, release] })
  const names = (await open().query({})).map(({ release_name }) => release_name)
  assert.deepEqual(names, [undefined, undefined])
})

test('the deletion of saved logs fails with its node', async (t) => {
  const { docker, routes, context } = await openHosts(t)
  const deleteWith = (code: string) => {
    routes['/v1/previous-logs/delete'] = () =>
      Promise.reject(Object.assign(new Error('refused'), { code }))
    return deleteSavedLogs(docker, { project: 'shop', services: undefined }, context().signal)
  }
  await assert.rejects(deleteWith('conflict'), /refused/)
})
