// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { testCluster, untilMembers } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { startDockerProxy } from '../../support/docker-proxy.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { untilChild } from '../../support/node.ts'
import { onTerminal } from '../../support/terminal.ts'

const LEFT = '\u001b[?7h\u001b[?25h\u001b[?1049l'
const yml = JSON.stringify({
  serfnode: { role: 'web' },
  children: { app: { image: BASE, command: 'sleep 1d', init: true } },
})

describe('serfnode top on a terminal', () => {
  const cluster = testCluster('live')
  const web = cluster.container('web')
  after(() => cluster[Symbol.dispose]())
  before(async () => {
    await cluster.start('web', { yml })
    await cluster.start('other', { role: 'proxy' })
    for (const node of ['web', 'other']) await inside(cluster.container(node), '/me')
    await untilChild(web, 'app', { state: 'running' })
    await untilMembers(web, 2)
  })

  /** Waits until all that stands there is as it should be, and gives it. */
  const shows = (top: ReturnType<typeof onTerminal>, ...what: RegExp[]) =>
    eventually(() => {
      const text = top.lines().join('\n')
      for (const each of what) assert.match(text, each)
      return text
    })

  test('shows a node until q, fits when the size changes, and gives the terminal back', async () => {
    // It looks again at once when the size changes, and not only a minute later.
    using top = onTerminal(['top', web, '-i', '1m'], { columns: 80, rows: 24 })
    await shows(top, /^state +up, /m, /^app +running /m, /^cluster .*: 2 alive$/m)
    top.resize({ columns: 40, rows: 6 })
    // Six lines, none too long.
    await shows(top, /… \d+ more lines/, /^.*(\n.{0,40}){5}$/)
    top.resize({ columns: 120, rows: 40 })
    await shows(top, /^CHILD +STATE +SINCE +RESTARTS +CONTAINER +IMAGE$/m)
    top.type('x')
    top.type('q')
    assert.equal(await top.ended, 0)
    assert.ok(top.output().endsWith(LEFT), JSON.stringify(top.output().slice(-40)))
  })

  test('goes on when its node is stopped and started, and ends by a signal in good order', async () => {
    using top = onTerminal(['top', '--node', web, '-i', '500ms'], { columns: 100, rows: 30 })
    const before = await shows(top, /^state +up, /m, /^id +\S+,/m)
    const id = /^id +(\S+),/m.exec(before)?.[1]
    await docker('stop', web)
    await shows(top, new RegExp(`^node ${web} is not running \\(exited\\)`, 'm'), /^CHILD/m)
    await docker('start', web)
    // Nothing is left of the life before.
    const gone = new RegExp(`^(?![\\s\\S]*(is not running|${id}))`)
    await shows(top, /^state +up, /m, /^app +running /m, gone)
    top.kill('SIGTERM')
    assert.equal(await top.ended, 130)
    assert.ok(top.output().endsWith(LEFT))
  })

  test('shows all nodes of the engine when there are several and none is named', async () => {
    using top = onTerminal(['top'], { columns: 100, rows: 200 })
    await shows(top, /^NODE +STATE/m, /^proxy-[0-9a-f]{6} +up/m, /^ {2}app +running/m)
    top.type('\u0003')
    assert.equal(await top.ended, 0)
    assert.ok(top.output().endsWith(LEFT))
  })

  test('ends at q although the engine has stopped answering', async () => {
    const socketPath = join(cluster.folder, 'docker.sock')
    const proxy = await startDockerProxy({ socketPath })
    const env = { DOCKER_HOST: `unix://${socketPath}` }
    using top = onTerminal(['top', web, '-i', '200ms'], { columns: 80, rows: 24 }, env)
    await shows(top, /^state +up, /m)
    proxy.fault({ path: /./, fault: { type: 'hang' } })
    const asked = proxy.seen.length
    await eventually(() => assert.equal(proxy.seen.length > asked, true))
    top.type('q')
    assert.equal(await top.ended, 0)
    await proxy.close()
  })

  test('says at once that there is no such node, and leaves the terminal alone', async () => {
    using top = onTerminal(['top', 'nobody'], { columns: 80, rows: 24 })
    assert.equal(await top.ended, 1)
    assert.match(top.output(), /no node nobody on this engine/)
    assert.doesNotMatch(top.output(), /1049h/)
  })
})
