// @test tier=slow needs=docker,ansible long

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type BareHost, openBareHost } from '../../support/ansible/bare-host.ts'
import { type ControlMachine, startControlMachine } from '../../support/ansible/control-machine.ts'
import { inventory, parseChangeCounts } from '../../support/ansible/inventory.ts'
import { noLab } from '../../support/lab/requirements.ts'

const INSTALL = 'cd deploy && ansible-playbook docker.yml'

describe('a bare host', { skip: noLab() }, () => {
  let host: BareHost
  let desk: ControlMachine

  before(async () => {
    host = await openBareHost()
    desk = await startControlMachine(host.network, host)
    const hosts = { bare: { ansible_host: host.address } }
    await desk.write('deploy/hosts', inventory(hosts, { docker_user: 'games' }))
  })
  after(async () => {
    await desk?.close()
    await host?.close()
  })

  test('is met by playbooks in which ansible-lint finds nothing', async () => {
    const { code, stdout } = await desk.run('cd deploy && ansible-lint')
    assert.equal(code, 0, stdout)
  })

  test('that does not reach the package archive is named, with a next step', async () => {
    await host.setWayOut(false)
    const { code, stdout } = await desk.run(INSTALL)
    await host.setWayOut(true)
    assert.notEqual(code, 0)
    assert.match(stdout.replace(/\s+/g, ' '), /bare: .*let the host reach its package archive, or/)
  })

  test('gets Docker, and Python for Ansible, from its distribution', async () => {
    const { code, stdout } = await desk.run(INSTALL)
    assert.equal(code, 0, stdout.slice(-3000))
    assert.match(await host.exec('docker version --format "{{.Server.Version}}"'), /^\d+\.\d+/)
    assert.match(await host.exec('id games'), /\(docker\)/)
  })

  test('is not touched again', async () => {
    const { code, stdout } = await desk.run(INSTALL)
    assert.equal(code, 0, stdout.slice(-3000))
    assert.deepEqual(parseChangeCounts(stdout), { bare: 0 })
  })
})
