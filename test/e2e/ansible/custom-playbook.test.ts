// @test tier=proof needs=docker,ansible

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
const guide = readFileSync(new URL('../../../docs/nodes/ansible.md', import.meta.url), 'utf8')
const [, PLAYBOOK = ''] = /```yaml\n([\s\S]*?)```/.exec(guide) ?? []

describe('the custom playbook in the Ansible guide', { skip: noLab() }, () => {
  let lab: Lab
  let controlMachine: ControlMachine
  const runPlaybook = async () => {
    const result = await controlMachine.run('cd deploy && ansible-playbook own.yml')
    assert.equal(result.code, 0, result.stdout.slice(-3000))
    return result.stdout
  }

  before(async () => {
    await buildNodeImage(IMAGE, { children: { app: { image: BASE, command: 'sleep 1d' } } })
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    controlMachine = await openControlMachine(lab, await openSsh(lab))
    await controlMachine.write(
      'deploy/hosts',
      inventory(inventoryHosts(lab), { image_name: IMAGE }),
    )
    await controlMachine.write('deploy/own.yml', PLAYBOOK)
  })
  after(async () => {
    await controlMachine?.close()
    await lab?.close()
    await docker('rmi', IMAGE)
  })

  test('starts two nodes of one cluster on a host, only one with the shared volume', async () => {
    await runPlaybook()
    const host = lab.host('h1')
    await untilEqual(() => labNode(host, 'web').resolved('db'), host.address)
    assert.match(await host.docker('port', 'web', '80'), /:80$/m)
    const mounts = ['inspect', '-f', '{{range .Mounts}}{{.Destination}} {{end}}']
    await untilMatch(() => host.docker(...mounts, 'app_app_db'), /\/store\b/)
    await untilMatch(() => host.docker(...mounts, 'app_app_web'), /^(?!.*\/store\b)/)
  })

  test('changes nothing on a second run', async () => {
    assert.deepEqual(parseChangeCounts(await runPlaybook()), { h1: 0 })
  })
})
