// @test tier=slow needs=docker,chromium

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST } from '../../scripts/setup/paths.ts'
import { findRegion, openBrowser, regionText } from '../support/browser.ts'
import { containerAddress, testCluster, untilMembers, untilResolved } from '../support/cluster.ts'
import { docker, inspect, TEST_LABEL, tryDocker } from '../support/docker.ts'
import { untilEqual, untilMatch } from '../support/eventually.ts'
import { BASE } from '../support/images.ts'
import { inside } from '../support/inside.ts'
import { untilChild } from '../support/node.ts'
import { makeReleasedImage } from '../support/released.ts'
import { startProgram } from '../support/running-program.ts'

const WRITE = 'echo row >> /data/rows; echo row >> /named/rows; echo written; exec sleep 1d'

describe('nodes of the released version', () => {
  const cluster = testCluster('released')
  const old = `${cluster.cluster}-old`
  const data = `${cluster.cluster}-data`
  const yml = JSON.stringify({
    serfnode: { role: 'db' },
    children: { db: { image: data, init: true, volumes: [`${cluster.cluster}-named:/named`] } },
  })
  const db = cluster.child('db', 'db')

  const rows = async (place: string): Promise<number> =>
    (await inside(db, 'cat', `${place}/rows`)).split('\n').length
  const volumes = async (): Promise<string[]> =>
    (await inspect(db)).Mounts.flatMap(({ Destination, Name }: Record<string, string>) =>
      Destination === '/data' || Destination === '/named' ? [Name] : [],
    ).sort()

  before(async () => {
    await makeReleasedImage(old)
    const id = await docker('create', '--label', `${TEST_LABEL}=${cluster.cluster}`, BASE)
    const command = JSON.stringify(['sh', '-c', WRITE])
    await docker('commit', '-c', 'VOLUME /data', '-c', `CMD ${command}`, id, data)
    await docker('rm', id)
    await cluster.start('db', { yml, image: old })
    await cluster.start('web', { role: 'web', image: old })
    await untilMembers(cluster.container('web'), 2)
    await untilChild(cluster.container('db'), 'db', { state: 'running' })
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await tryDocker(['rmi', '-f', data, old])
  })

  test('take nodes of this one into their cluster, and each finds the other by name', async () => {
    const api = await cluster.start('api', { role: 'api' })
    await untilMembers(api, 3)
    const web = cluster.container('web')
    await untilResolved(api, 'db', await containerAddress(cluster.container('db')))
    await untilResolved(web, 'api', await containerAddress(api))
    assert.deepEqual(await untilMembers(web, 3), await untilMembers(api, 3))
    const asked = ['query', 'where', '{"role": "api"}', '--timeout', '60']
    const answers = await inside(web, 'serfnode', ...asked)
    assert.match(answers, /"role":"api"/)
  })

  for (const [asked, which] of Object.entries({ web: 'one of them', api: 'a node of this one' }))
    test(`are on the page with their children's logs, when ${which} is asked`, async (t) => {
      const argv = ['open', '--no-browser', '--node', cluster.container(asked)]
      const command = startProgram(process.execPath, [join(DIST, 'cli.cjs'), ...argv])
      t.after(command.kill)
      const browser = await openBrowser()
      t.after(browser.close)
      const page = await browser.window()
      await untilMatch(command.said, /^http\S+\n/m)
      await page.goto(/^http\S+/m.exec(command.said())![0])
      await untilMatch(regionText(page, 'Summary'), /^All is well .*3 nodes/)
      await findRegion(page, 'Nodes')
        .getByRole('link', { name: /^db( |$)/ })
        .click()
      await untilMatch(regionText(page, 'Log of db'), /written/)
      await untilMatch(regionText(page, 'Last hour'), /No figures/)
    })

  test('are followed by nodes of this one, whose children go on with the data', async () => {
    const untilRows = (wanted: number) =>
      untilEqual(async () => [await rows('/data'), await rows('/named')], [wanted, wanted])
    await untilRows(1)
    const before = await volumes()
    assert.equal(before.length, 2)
    await docker('rm', '-f', cluster.container('db'))
    const node = await cluster.start('db', { yml })
    await untilRows(2)
    assert.deepEqual(await volumes(), before)
    await untilResolved(cluster.container('web'), 'db', await containerAddress(node))
  })
})
