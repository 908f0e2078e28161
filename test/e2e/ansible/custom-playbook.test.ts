// @test tier=slow needs=docker,ansible long

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import { type ControlMachine, openControlMachine } from '../../support/ansible/control-machine.ts'
import { inventory, inventoryHosts, parseChangeCounts } from '../../support/ansible/inventory.ts'
import { docker } from '../../support/docker.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { buildNodeImage } from '../../support/lab/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { labNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh } from '../../support/lab/ssh.ts'

const IMAGE = 'sntest-own'
const page = readFileSync(new URL('../../../docs/operate/ansible.md', import.meta.url), 'utf8')
const [, PLAY = ''] = /```yaml\n([\s\S]*?)```/.exec(page) ?? []

describe('the play of the page on deploying', { skip: noLab() }, () => {
  let lab: Lab
  let desk: ControlMachine
  const play = async () => {
    const ran = await desk.run('cd deploy && ansible-playbook own.yml')
    assert.equal(ran.code, 0, ran.stdout.slice(-3000))
    return ran.stdout
  }

  before(async () => {
    await buildNodeImage(IMAGE, { children: { app: { image: BASE, command: 'sleep 1d' } } })
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    desk = await openControlMachine(lab, await openSsh(lab))
    await desk.write('deploy/hosts', inventory(inventoryHosts(lab), { image_name: IMAGE }))
    await desk.write('deploy/own.yml', PLAY)
  })
  after(async () => {
    await desk?.close()
    await lab?.close()
    await docker('rmi', IMAGE)
  })

  test('makes two nodes of one cluster on a host, of which one has the shared volume', async () => {
    await play()
    const host = lab.host('h1')
    await untilEqual(() => labNode(host, 'web').resolved('db'), host.address)
    assert.match(await host.docker('port', 'web', '80'), /:80$/m)
    const mounts = ['inspect', '-f', '{{range .Mounts}}{{.Destination}} {{end}}']
    await untilMatch(() => host.docker(...mounts, 'app_app_db'), /\/store\b/)
    await untilMatch(() => host.docker(...mounts, 'app_app_web'), /^(?!.*\/store\b)/)
  })

  test('changes nothing the second time', async () => {
    assert.deepEqual(parseChangeCounts(await play()), { h1: 0 })
  })
})
