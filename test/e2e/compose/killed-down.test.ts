// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST } from '../../../scripts/setup/paths.ts'
import { untilEqual } from '../../support/eventually.ts'
import { killCommand } from '../../support/kill-command.ts'
import { engineSocket } from '../../support/lab/engine.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, serving, up } from '../../support/lab/shop.ts'

const DOWN = ['down', '-p', 'shop', '-v']

describe('down -v of the last project, killed', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const killDown = async (moment: Parameters<typeof killCommand>[1]): Promise<void> => {
    const { wasKilled, output } = await killCommand(
      [process.execPath, join(DIST, 'cli.cjs'), ...DOWN],
      { ...moment, upstream: engineSocket(await host.pid()) },
    )
    assert.ok(wasKilled, output)
  }
  const containers = async () =>
    (await host.docker('ps', '-a', '--format', '{{.Names}}')).split('\n').sort().join(' ')
  const marker = () => host.docker('volume', 'ls', '-qf', 'name=serfnode-host-removal')

  before(async () => {
    lab = await openLab({ hosts: 1 })
    host = lab.host('h1')
    await host.docker('volume', 'create', 'mine')
    const db = { ...serving('db'), volumes: ['data:/data', '/cache'] }
    const web = { ...serving('web'), ports: ['8080:80'], depends_on: ['db'] }
    await up(host, { services: { db, web }, volumes: { data: {} } })
  })
  after(() => lab?.close())

  test('while the services stop, leaves their removal to the node', async () => {
    await killDown({ when: (output) => output.includes('stopping') })
    await untilEqual(containers, 'serfnode-host serfnode-router')
  })

  test('once the node has stopped, is cancelled by its next start', async () => {
    await killDown({ atStep: 1, matching: /\/volumes\/create/ })
    await untilEqual(marker, 'serfnode-host-removal')
    await host.docker('start', 'serfnode-host')
    await untilEqual(marker, '')
  })

  test('once the node is gone, is finished by the same command', async () => {
    await killDown({ atStep: 1, matching: /^DELETE \S*\/containers\/\S*v=false/ })
    await untilEqual(containers, 'serfnode-router')
    await run(host, ...DOWN)
    assert.equal(await containers(), '')
    assert.equal(await host.docker('volume', 'ls', '-q'), 'mine')
    assert.equal(await host.docker('network', 'ls', '-qf', 'type=custom'), '')
  })
})
