// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilEqual } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, runForMessages, SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const REPORT = /one host's death/
const mounting = (...volumes: string[]) => ({ services: { db: { ...serving('db'), volumes } } })

describe('what would not survive the death of a host', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  const compose = (...argv: string[]) => runForMessages(h1, 'compose', '-f', SHOP_FILE, ...argv)
  const up = async (file: object): Promise<string> => {
    await h1.write(SHOP_FILE, JSON.stringify(file))
    return runForMessages(h1, 'up', '-f', SHOP_FILE)
  }

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(h1, await openSsh(lab))
  })
  after(() => lab?.close())

  test('is said when the second host is added, and not again by any host', async () => {
    assert.doesNotMatch(await up(mounting('/data')), REPORT)
    await h1.docker('exec', 'shop-db-1', 'sh', '-c', 'echo row > /data/rows')
    assert.match(
      await runForMessages(h1, 'host', 'add', `root@${h2.address}`),
      /shop\/db needs h1: an anonymous volume at \/data\n.*keep:\/unused.*\n?$/,
    )
    assert.doesNotMatch(await compose('up', '-d'), REPORT)
    assert.doesNotMatch(await runForMessages(h2, 'scale', 'db=1'), REPORT)
  })

  test('is said again when scale changes it', async () => {
    assert.match(await runForMessages(h1, 'scale', 'db=0'), /no running service would stop/)
    assert.match(await compose('scale', 'db=1'), /would stop 1 service/)
  })

  test('names a writable folder until it is mounted read-only', async () => {
    await h1.write('/srv/shop/html/index.html', 'hello')
    const writable = await up(mounting('/data', './html:/html'))
    assert.match(writable, /writable mount of \.\/html\n.*add :ro/)
    assert.match(await up(mounting('/data', './html:/html:ro')), /1 service\n.*anonymous volume/)
  })

  test('leads to a standby copy that has the data', async () => {
    const volumes = { copied: { 'x-serfnode': { standby: '5m' } } }
    const said = await up({ ...mounting('/data', 'copied:/unused'), volumes })
    assert.match(said, /only with failover, and three hosts up\n.*serfnode promote shop\/db/)
    const { risks } = JSON.parse(await run(h2, 'what-if', '--json'))
    assert.equal(risks[0].code, 'two-hosts')
    await run(h1, 'volume', 'copy', 'shop/db')
    await lab.kill('h1')
    await untilEqual(async () => JSON.parse(await run(h2, 'what-if', '--json')).risks, [])
    await run(h2, 'promote', 'shop/db', '--yes')
    assert.equal(await h2.docker('exec', 'shop-db-1', 'cat', '/data/rows'), 'row')
  })
})
