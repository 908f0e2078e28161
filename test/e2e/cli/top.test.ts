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

const RESTORE_TERMINAL = '\u001b[?7h\u001b[?25h\u001b[?1049l'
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

  /** Waits until the screen matches all patterns, and returns its text. */
  const untilScreen = (top: ReturnType<typeof onTerminal>, ...patterns: RegExp[]) =>
    eventually(() => {
      const text = top.lines().join('\n')
      for (const pattern of patterns) assert.match(text, pattern)
      return text
    })

  test('shows a node until q, adapts to a resize, and restores the terminal', async () => {
    // A resize refreshes at once instead of after the interval of a minute.
    using top = onTerminal(['top', web, '-i', '1m'], { columns: 80, rows: 24 })
    await untilScreen(top, /^state +up, /m, /^app +running /m, /^cluster .*: 2 up$/m)
    top.resize({ columns: 40, rows: 6 })
    // Six lines, none too long.
    await untilScreen(top, /… \d+ more lines/, /^.*(\n.{0,40}){5}$/)
    top.resize({ columns: 120, rows: 40 })
    await untilScreen(top, /^CHILD +STATE +SINCE +RESTARTS +CONTAINER +IMAGE$/m)
    top.type('x')
    top.type('q')
    assert.equal(await top.ended, 0)
    assert.ok(top.output().endsWith(RESTORE_TERMINAL), JSON.stringify(top.output().slice(-40)))
  })

  test('survives a restart of its node, and exits cleanly on a signal', async () => {
    using top = onTerminal(['top', '--node', web, '-i', '500ms'], { columns: 100, rows: 30 })
    const before = await untilScreen(top, /^state +up, /m, /^id +\S+,/m)
    const id = /^id +(\S+),/m.exec(before)?.[1]
    await docker('stop', web)
    await untilScreen(top, new RegExp(`^node ${web} is not running \\(exited\\)`, 'm'), /^CHILD/m)
    await docker('start', web)
    // Nothing of the previous run remains on the screen.
    const gone = new RegExp(`^(?![\\s\\S]*(is not running|${id}))`)
    await untilScreen(top, /^state +up, /m, /^app +running /m, gone)
    top.kill('SIGTERM')
    assert.equal(await top.ended, 130)
    assert.ok(top.output().endsWith(RESTORE_TERMINAL))
  })

  test('shows all nodes of the engine when none is named', async () => {
    using top = onTerminal(['top'], { columns: 100, rows: 200 })
    await untilScreen(top, /^NODE +STATE/m, /^proxy-[0-9a-f]{6} +up/m, /^ {2}app +running/m)
    top.type('\u0003')
    assert.equal(await top.ended, 0)
    assert.ok(top.output().endsWith(RESTORE_TERMINAL))
  })

  test('exits on q although the engine has stopped responding', async () => {
    const socketPath = join(cluster.folder, 'docker.sock')
    const proxy = await startDockerProxy({ socketPath })
    const env = { DOCKER_HOST: `unix://${socketPath}` }
    using top = onTerminal(['top', web, '-i', '200ms'], { columns: 80, rows: 24 }, env)
    await untilScreen(top, /^state +up, /m)
    proxy.fault({ path: /./, fault: { type: 'hang' } })
    const requestCount = proxy.requests.length
    await eventually(() => assert.equal(proxy.requests.length > requestCount, true))
    top.type('q')
    assert.equal(await top.ended, 0)
    await proxy.close()
  })

  test('fails at once for an unknown node, without touching the terminal', async () => {
    using top = onTerminal(['top', 'nobody'], { columns: 80, rows: 24 })
    assert.equal(await top.ended, 1)
    assert.match(top.output(), /no node nobody on this engine/)
    assert.doesNotMatch(top.output(), /1049h/)
  })
})
