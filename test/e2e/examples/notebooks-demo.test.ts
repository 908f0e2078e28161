// @test tier=proof needs=docker,example:notebooks shares=demo

import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { docker, tryDocker } from '../../support/docker.ts'
import { runDocCommand } from '../../support/docs.ts'
import { existingDemoContainers } from '../../support/notebooks.ts'
import { atTerminal, untilPrinted } from '../../support/running-program.ts'
import { mountedVolumes, remainingVolumes } from '../../support/volumes.ts'

const DEMO = 'npm run demo -- notebooks'

const demo = async (): Promise<string> => {
  const { code, output } = await runDocCommand(DEMO)
  assert.equal(code, 0, output)
  return output
}

const refused = async (): Promise<string> => {
  const { code, output } = await runDocCommand(DEMO)
  assert.equal(code, 1, output)
  return output
}

describe(DEMO, () => {
  let isOurs = false
  let volumes: string[] = []
  before(async () => {
    const existing = (await existingDemoContainers()).join(', ')
    assert.equal(existing, '', `may be in use: ${existing}; ${DEMO} --stop`)
    isOurs = true
  })
  after(async () => {
    if (isOurs) await runDocCommand(`${DEMO} --stop`)
  })

  test('prints the transferred numbers and links to the notebooks', async () => {
    const report = await demo()
    for (const role of ['ipython1', 'ipython2', 'rabbit']) {
      assert.match(report, new RegExp(`${role}-\\w{6} +${role} +up`))
    }
    assert.match(
      report,
      /sent 10\n[\s\S]*received 10\n *10 numbers, their sum is 55\n *missing: none/,
    )
    const links = report.match(/http:\/\/localhost:123[45]\/notebooks\/\S+/g) ?? []
    assert.equal(links.length, 2, report)
    for (const link of links) assert.equal((await fetch(link)).status, 200, link)
    volumes = await mountedVolumes(await existingDemoContainers())
  })

  test('leaves running containers alone on a second run', async () => {
    const ids = () => docker('inspect', '--format', '{{.Id}}', 'ipython1', 'ipython2', 'rabbit')
    const before = await ids()
    assert.doesNotMatch(await demo(), /\$ docker run/)
    assert.equal(await ids(), before)
  })

  test('leaves nothing behind when all demos are stopped, even after a node was removed', async () => {
    await docker('rm', '-f', 'ipython2')
    const { output } = await runDocCommand('npm run demo -- --stop')
    assert.match(output, /images are kept/)
    assert.deepEqual(await existingDemoContainers(), [])
    assert.ok(volumes.length >= 3)
    assert.deepEqual(await remainingVolumes(volumes), [])
  })

  test('removes what it has started when it is interrupted', async () => {
    const terminal = atTerminal(DEMO)
    await untilPrinted(terminal, /\$ docker run -d --rm -it/)
    terminal.type('\u0003')
    await terminal.ended
    assert.match(terminal.output(), /removing what this run started/)
    assert.deepEqual(await existingDemoContainers(), [])
  })

  test('starts nothing while one of its ports is in use', async () => {
    const server = createServer().listen(1235)
    try {
      assert.match(await refused(), /port 1235, which ipython2 needs, is in use by another program/)
      assert.deepEqual(await existingDemoContainers(), [])
    } finally {
      server.close()
    }
  })

  test('does not touch a foreign container with one of its names', async () => {
    await docker('create', '--name', 'rabbit', '--label', 'io.serfnode.test=notebooks', 'serfnode')
    try {
      assert.match(await refused(), /a container named rabbit is not the demo's/)
      await runDocCommand(`${DEMO} --stop`)
      assert.deepEqual(await existingDemoContainers(), ['rabbit'])
    } finally {
      await tryDocker(['rm', '-fv', 'rabbit'])
    }
  })
})
