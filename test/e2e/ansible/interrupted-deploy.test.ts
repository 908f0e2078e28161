// @test tier=proof needs=docker,ansible

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type ControlMachine, openControlMachine } from '../../support/ansible/control-machine.ts'
import { inventory, inventoryHosts, parseMissingHosts } from '../../support/ansible/inventory.ts'
import { eventually } from '../../support/eventually.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'

/** Where a host receives images, with one subfolder per set of images. */
const INCOMING_IMAGES = '/srv/serfnode/images'

describe('an interrupted deploy', { skip: noLab() }, () => {
  let lab: Lab
  let controlMachine: ControlMachine
  let access: SshAccess

  before(async () => {
    lab = await openLab({ hosts: 3, images: [] })
    access = await openSsh(lab)
    controlMachine = await openControlMachine(lab, access)
    await controlMachine.write('deploy/hosts', inventory(inventoryHosts(lab)))
  })
  after(async () => {
    await controlMachine?.close()
    await lab?.close()
  })

  test('starts the healthy host, and names the one with a full disk and the one that lost power', async () => {
    const mountSmallDisk = ['mount', '-t', 'tmpfs', '-o', 'size=20m', 'tmpfs', '/srv/serfnode']
    await lab.host('h2').exec(['mkdir', '-p', '/srv/serfnode'])
    await lab.host('h2').exec(mountSmallDisk)
    const running = controlMachine.run('deploy/deploy.sh')
    const assertPartsArrived = async () => {
      const count = await lab
        .host('h3')
        .exec(['sh', '-c', `ls ${INCOMING_IMAGES}/*/part.* | wc -l`])
      assert.ok(Number(count) > 1, count)
    }
    await eventually(assertPartsArrived, { within: 600_000, every: 100 })
    await lab.kill('h3')

    const { code, stdout, stderr } = await running
    assert.notEqual(code, 0)
    assert.equal(stdout, `${lab.host('h1').address}:7946\n`)
    const { h2 = '', h3 = '' } = parseMissingHosts(stderr)
    assert.match(h2, /the disk is full: images need \d+ MB.*; make room there/)
    assert.match(h3, /it was lost on the way; see whether it is switched on/)
  })

  test('resumes with the same command', async () => {
    await lab.host('h2').exec(['umount', '/srv/serfnode'])
    await lab.boot('h3')
    await startSshd(lab.host('h3'), access)
    const partsBefore = await lab
      .host('h3')
      .exec(['sh', '-c', `ls ${INCOMING_IMAGES}/*/part.* | wc -l`])
    const { code, stdout, stderr } = await controlMachine.run('deploy/deploy.sh')
    assert.equal(code, 0, stderr.slice(-3000))
    assert.equal(stdout.split('\n').length, 4)
    // Ansible reports `ok` for parts that were already there and are not sent again.
    const skippedParts = stderr.match(/^ok: \[h3\] => \(item=part /gm) ?? []
    assert.equal(skippedParts.length, Number(partsBefore))
    assert.equal((await controlMachine.run('ls /root/.cache')).stdout, '')
  })
})
