// @test tier=slow needs=docker,ansible long

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type ControlMachine, openControlMachine } from '../../support/ansible/control-machine.ts'
import { inventory, inventoryHosts, parseMissingHosts } from '../../support/ansible/inventory.ts'
import { eventually } from '../../support/eventually.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'

/** Where its images arrive, in a folder for each set of them. */
const ARRIVING = '/srv/serfnode/images'

describe('a deploy that is cut short', { skip: noLab() }, () => {
  let lab: Lab
  let desk: ControlMachine
  let access: SshAccess

  before(async () => {
    lab = await openLab({ hosts: 3, images: [] })
    access = await openSsh(lab)
    desk = await openControlMachine(lab, access)
    await desk.write('deploy/hosts', inventory(inventoryHosts(lab)))
  })
  after(async () => {
    await desk?.close()
    await lab?.close()
  })

  test('by a full disk and a power cut brings up the third host, and names the two', async () => {
    const full = ['mount', '-t', 'tmpfs', '-o', 'size=20m', 'tmpfs', '/srv/serfnode']
    await lab.host('h2').exec(['mkdir', '-p', '/srv/serfnode'])
    await lab.host('h2').exec(full)
    const running = desk.run('deploy/deploy.sh')
    const parts = async () => {
      const found = await lab.host('h3').exec(['sh', '-c', `ls ${ARRIVING}/*/part.* | wc -l`])
      assert.ok(Number(found) > 1, found)
    }
    await eventually(parts, { within: 600_000, every: 100 })
    await lab.kill('h3')

    const { code, stdout, stderr } = await running
    assert.notEqual(code, 0)
    assert.equal(stdout, `${lab.host('h1').address}:7946\n`)
    const { h2 = '', h3 = '' } = parseMissingHosts(stderr)
    assert.match(h2, /the disk is full: images need \d+ MB.*; make room there/)
    assert.match(h3, /it was lost on the way; see whether it is switched on/)
  })

  test('goes on where it was, by the same command', async () => {
    await lab.host('h2').exec(['umount', '/srv/serfnode'])
    await lab.boot('h3')
    await startSshd(lab.host('h3'), access)
    const there = await lab.host('h3').exec(['sh', '-c', `ls ${ARRIVING}/*/part.* | wc -l`])
    const { code, stdout, stderr } = await desk.run('deploy/deploy.sh')
    assert.equal(code, 0, stderr.slice(-3000))
    assert.equal(stdout.split('\n').length, 4)
    // What Ansible calls `ok` was there, and is not sent.
    const kept = stderr.match(/^ok: \[h3\] => \(item=part /gm) ?? []
    assert.equal(kept.length, Number(there))
    assert.equal((await desk.run('ls /root/.cache')).stdout, '')
  })
})
