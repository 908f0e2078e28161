// @test tier=proof needs=docker,ansible

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type BareHost, openBareHost } from '../../support/ansible/bare-host.ts'
import { type ControlMachine, startControlMachine } from '../../support/ansible/control-machine.ts'
import { inventory, parseChangeCounts } from '../../support/ansible/inventory.ts'
import { noLab } from '../../support/lab/requirements.ts'

const INSTALL = 'cd deploy && ansible-playbook docker.yml'

describe('installing Docker on a bare host', { skip: noLab() }, () => {
  let host: BareHost
  let controlMachine: ControlMachine

  before(async () => {
    host = await openBareHost()
    controlMachine = await startControlMachine(host.network, host)
    const hosts = { bare: { ansible_host: host.address } }
    await controlMachine.write('deploy/hosts', inventory(hosts, { docker_user: 'games' }))
  })
  after(async () => {
    await controlMachine?.close()
    await host?.close()
  })

  test('uses playbooks that pass ansible-lint', async () => {
    const { code, stdout } = await controlMachine.run('cd deploy && ansible-lint')
    assert.equal(code, 0, stdout)
  })

  test('names a host that cannot reach the package archive, with a hint', async () => {
    await host.setInternetAccess(false)
    const { code, stdout } = await controlMachine.run(INSTALL)
    await host.setInternetAccess(true)
    assert.notEqual(code, 0)
    assert.match(stdout.replace(/\s+/g, ' '), /bare: .*let the host reach its package archive, or/)
  })

  test('installs Docker, and Python for Ansible, from the distribution', async () => {
    const { code, stdout } = await controlMachine.run(INSTALL)
    assert.equal(code, 0, stdout.slice(-3000))
    assert.match(await host.exec('docker version --format "{{.Server.Version}}"'), /^\d+\.\d+/)
    assert.match(await host.exec('id games'), /\(docker\)/)
  })

  test('changes nothing on a second run', async () => {
    const { code, stdout } = await controlMachine.run(INSTALL)
    assert.equal(code, 0, stdout.slice(-3000))
    assert.deepEqual(parseChangeCounts(stdout), { bare: 0 })
  })
})
