// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn, commandOnTerminal } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { addPublicInterface, publicAddress } from '../../support/lab/server-networks.ts'
import { SHOP_FILE, serving, untilSettled, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv', COMPOSE_FILE: SHOP_FILE }

describe('a cluster founded from a laptop that runs the app too', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let laptop: LabHost

  const expectExit = async (expected: number, ...argv: string[]) => {
    const result = await commandOn(laptop, argv, ENV)
    assert.equal(result.code, expected, result.stderr)
    return result
  }
  const add = (...hosts: LabHost[]) => ['host', 'add', ...hosts.map(publicAddress), '--accept-new']
  const found = (...hosts: LabHost[]) => [...add(...hosts), '--new', 'shop']
  const nodeId = (host: LabHost) => host.docker('ps', '-aqf', 'name=^/serfnode-host$')

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2, laptop] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    for (const host of lab.hosts) await addPublicInterface(lab, host)
    await h1.docker('tag', IMAGE, 'serfnode')
    await installSshKey(laptop, await openSsh(lab))
    await up(laptop, { services: { web: serving('one') } })
  })
  after(() => lab?.close())

  test('does not get the laptop as a host if --new is forgotten', async () => {
    assert.match((await expectExit(2, ...add(h1, h2))).stderr, /host add --new NAME root@/)
    const terminal = await commandOnTerminal(laptop, add(h1), ENV)
    await untilMatch(terminal.output, /with this machine as a host\? \[y\/N\]/)
    terminal.type('\n')
    assert.equal(await terminal.ended, 1)
    assert.equal(await nodeId(h1), '')
  })

  test('is not begun while any machine has a problem', async () => {
    const more = [h1.address, `stranger@${h2.address}`]
    const { stderr } = await expectExit(1, ...found(h1, laptop), ...more)
    assert.match(stderr, /refused the login.*another cluster.*are one machine.*found 3 problems/s)
    assert.equal(await nodeId(h1), '')
  })

  test('says which machines are hosts after a failure', async () => {
    await h2.docker('create', '--name', 'serfnode-host', '--entrypoint', 'true', IMAGE)
    const { stderr } = await expectExit(1, ...found(h1, h2))
    await h2.docker('rm', '-v', 'serfnode-host')
    assert.match(stderr, /added 1 of 2 machines\nhosts now: h1 .*\nnot finished: h2 /)
  })

  test('keeps the node of its only host through up and down', async () => {
    const id = await nodeId(h1)
    await expectExit(0, '-c', 'shop', 'up')
    await expectExit(0, '-c', 'shop', 'down')
    assert.equal(await nodeId(h1), id)
  })

  test('keeps its name from other machines', async () => {
    assert.match((await expectExit(1, ...found(h2))).stderr, /another cluster called shop/)
    assert.equal(await nodeId(h2), '')
  })

  test('is completed by the same command in any order, on the private network', async () => {
    await h2.docker('rmi', IMAGE)
    const { stdout, stderr } = await expectExit(0, ...found(h2, h1))
    assert.equal(stdout, `${h1.address}:7946\n${h2.address}:7946\n`)
    assert.match(stderr, /sent serfnode: [1-9].*shop has 2 hosts.*: serfnode -c shop up\n$/s)
    assert.doesNotMatch(stderr, /docker run/)
  })

  test('leaves its first host as it is when that is added again', async () => {
    const id = await nodeId(h1)
    await expectExit(0, '-c', 'shop', ...add(h1))
    assert.equal(await nodeId(h1), id)
  })

  test("loses no host to the laptop's own cluster, whose node from up is kept too", async () => {
    assert.match((await expectExit(1, ...add(h1))).stderr, /is a host of another cluster/)
    const id = await nodeId(laptop)
    assert.match((await expectExit(0, ...add(laptop))).stderr, /is a host already/)
    assert.equal(await nodeId(laptop), id)
  })

  test('works without its first host, which returns after a power cut', async () => {
    const id = await nodeId(h2)
    await lab.kill('h1')
    await untilSettled(h2, 1)
    await expectExit(0, '-c', 'shop', ...add(h2), '-e', 'BUILD=2')
    assert.notEqual(await nodeId(h2), id)
    await expectExit(0, '-c', 'shop', 'up')
    await lab.boot('h1')
    await untilSettled(h1, 2)
  })
})
