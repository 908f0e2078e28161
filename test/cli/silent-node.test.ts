import { test } from 'node:test'
import { createStockedHost } from './stocked-host.ts'

for (const command of ['ps', 'ps --format json', 'ls', 'top', 'images', 'volumes', 'logs']) {
  test(`compose ${command} fails and says why if the node of its host does not answer`, async (t) => {
    const host = createStockedHost(t)
    const line = `compose -p shop ${command}`
    await host.succeed(line)
    const node = await host.startNode({}, true)
    await host.refuses(line, /left out: the node of this host is stopped/)
    await host.docker.startContainer(node)
    await host.succeed(line)
    delete host.answers['/v1/hosts']
    await host.refuses(line, /left out: the node of this host has restarted or stopped/)
  })
}

test('ps fails and says why if the running node of its host does not answer', async (t) => {
  const host = createStockedHost(t)
  const status = { id: 'h1.1', name: 'h1', role: 'host', cluster: 'default', phase: 'up' }
  Object.assign(host.docker, { readText: async () => JSON.stringify(status) })
  await host.startNode()
  await host.succeed('ps --json')
  delete host.answers['/v1/hosts']
  await host.refuses('ps --json', /other hosts are left out/)
})

for (const line of [
  'start web',
  'restart web',
  'compose start',
  'compose restart',
  'compose restart db',
]) {
  test(`${line} fails if the running node of its host does not answer`, async (t) => {
    const host = createStockedHost(
      t,
      '{ name: shop, services: { web: { image: a }, db: { image: a } } }',
    )
    await host.startNode()
    await host.replica('shop/web/1', { isStopped: true })
    delete host.answers['/v1/hosts']
    await host.refuses(line, /does not answer, so nothing was started/)
  })
}
