// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { signalCommand, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  lostRequests,
  recordRequests,
  replicasOn,
  run,
  SHOP_FILE,
  serving,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { untilStep } from '../data/steps.ts'

const SHOP = { services: { web: { ...serving('one'), image: 'original', ports: ['8080:80'] } } }
const UP = ['up', '-f', SHOP_FILE]

describe("a host's node", { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  const inspectNode = (host: LabHost, field: string) =>
    host.docker('inspect', '--format', `{{${field}}}`, 'serfnode-host')
  const untilOnly = (host: LabHost, ...suffixes: string[]) =>
    untilEqual(
      () => host.exec(['sh', '-c', 'docker ps -a --format {{.Names}} | grep serfnode-host | sort']),
      ['', ...suffixes].map((suffix) => `serfnode-host${suffix}`).join('\n'),
    )
  const changeImage = async (instruction: string): Promise<void> => {
    const input = `FROM original\n${instruction}`
    await h1.exec(['docker', 'build', '-q', '-t', IMAGE, '-'], { input })
  }
  /** Runs a command on h1, and kills it when the engine of `target` reports the event. */
  const killAt = async (target: LabHost, event: string, argv: string[]): Promise<void> => {
    const reported = untilStep({ source: h1, target }, ['target', event])
    const command = await spawnCommand(h1, argv, { HOME: '/srv/home/root', TMPDIR: '/srv' })
    const exited = once(command, 'exit')
    await reported
    await signalCommand(command, 'SIGKILL')
    await exited
  }
  const assertUndisturbed = async (work: () => Promise<void>): Promise<void> => {
    const replicas = await replicasOn(lab.hosts)
    assert.deepEqual(lostRequests(await recordRequests(h1, work)), [])
    assert.deepEqual(await replicasOn(lab.hosts), replicas)
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(h1, await openSsh(lab))
    await h1.docker('tag', IMAGE, 'original')
    await up(h1, SHOP)
    await run(h1, 'host', 'set', 'metrics_publish=9380')
  })
  after(() => lab?.close())

  test('is upgraded by two concurrent runs of up after a killed one, and its relay has its name', () =>
    assertUndisturbed(async () => {
      await changeImage('LABEL build=2')
      await killAt(h1, '^start serfnode-host$', UP)
      await Promise.all([run(h1, ...UP), run(h1, ...UP)])
      assert.equal(await inspectNode(h1, '.Config.Labels.build'), '2')
      await untilOnly(h1, '_metrics')
    }))

  test('joins when a killed host add is repeated', async () => {
    const add = ['host', 'add', h2.address]
    await killAt(h2, '^create serfnode-host$', add)
    await run(h1, ...add)
    await untilSettled(h1, 2)
  })

  test('is replaced when a killed host add is repeated', () =>
    assertUndisturbed(async () => {
      const add = ['host', 'add', h2.address, '-e', 'BUILD=2']
      await killAt(h2, '^kill serfnode-host$', add)
      await killAt(h2, '^start serfnode-host$', add)
      await run(h1, ...add)
      assert.match(await inspectNode(h2, '.Config.Env'), /BUILD=2/)
      await untilOnly(h2, '_metrics', '_relay')
      await untilSettled(h1, 2)
    }))

  test('runs again if its successor does not start, and up fails with the cause', () =>
    assertUndisturbed(async () => {
      const id = await inspectNode(h1, '.Id')
      await changeImage('ENTRYPOINT ["cat", "/missing"]')
      await assert.rejects(run(h1, ...UP), /No such file.*running again.*exited with code 1/s)
      assert.equal(await inspectNode(h1, '.Id'), id)
      await untilSettled(h1, 2)
      await untilOnly(h1, '_metrics', '_relay')
    }))
})
