// @test tier=proof needs=docker,ansible

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  CONTROL_MACHINE_ADDRESS,
  type ControlMachine,
  openControlMachine,
} from '../../support/ansible/control-machine.ts'
import { inventory, inventoryHosts, parseChangeCounts } from '../../support/ansible/inventory.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, serving, up } from '../../support/lab/shop.ts'
import { openSsh } from '../../support/lab/ssh.ts'

const REGISTRY = `${CONTROL_MACHINE_ADDRESS}:5000`
const CONFIG = `
version: 0.1
storage: { filesystem: { rootdirectory: /tmp/registry } }
http: { addr: 0.0.0.0:5000 }
`

describe('images distributed through a registry', { skip: noLab() }, () => {
  let lab: Lab
  let controlMachine: ControlMachine
  /** The control machine uses the engine of the first host, which can reach the registry. */
  const deploy = () =>
    controlMachine.run(`DOCKER_HOST=ssh://root@${lab.host('h1').address} deploy/deploy.sh`)

  before(async () => {
    lab = await openLab({ hosts: 2 })
    controlMachine = await openControlMachine(lab, await openSsh(lab))
    await controlMachine.write('/root/registry.yml', CONFIG)
    await docker(
      'exec',
      '-d',
      controlMachine.container,
      'docker-registry',
      'serve',
      '/root/registry.yml',
    )
    for (const host of lab.hosts) {
      // The registry has no certificate.
      await host.write('/etc/docker/daemon.json', `{"insecure-registries":["${REGISTRY}"]}`)
      await host.exec(['sh', '-c', 'kill -HUP "$(cat /run/docker.pid)"'])
      await untilMatch(() => host.docker('info'), new RegExp(REGISTRY))
      await eventually(() =>
        host.exec(['bash', '-c', `: </dev/tcp/${CONTROL_MACHINE_ADDRESS}/5000`]),
      )
    }
    await lab.host('h2').docker('rmi', IMAGE)
    await controlMachine.write(
      'deploy/hosts',
      inventory(inventoryHosts(lab), { remote_registry: REGISTRY }),
    )
  })
  after(async () => {
    await controlMachine?.close()
    await lab?.close()
  })

  test('reach the host that lacks them, under their own name', async () => {
    const { code, stdout, stderr } = await deploy()
    assert.equal(code, 0, stderr.slice(-3000))
    assert.equal(stdout, lab.hosts.map(({ address }) => `${address}:7946\n`).join(''))
    assert.doesNotMatch(stderr, /part 1 of/)
    const names = await lab.host('h2').docker('images', '--format', '{{.Repository}}')
    assert.equal(names, IMAGE)
  })

  test('are not pulled again when they are present', async () => {
    const { code, stderr } = await deploy()
    assert.equal(code, 0, stderr.slice(-3000))
    assert.deepEqual(parseChangeCounts(stderr), { h1: 0, h2: 0 })
  })

  test('are pulled for a service by digest, even after the tag has moved', async () => {
    const [h1, h2, image] = [lab.host('h1'), lab.host('h2'), `${REGISTRY}/web`]
    const push = (mark: string) =>
      h1.exec(['sh', '-ec', `docker build -q -t ${image} -; docker push ${image}`], {
        input: `FROM ${IMAGE}\nLABEL mark=${mark}`,
      })
    await push('first')
    await up(h1, { services: { web: { ...serving('one'), image } } })
    await push('second')
    await joinHosts(h1, [h2])
    // An image that was copied from another host would have no digest.
    await untilMatch(
      () => h2.docker('inspect', '-f', '{{.Config.Labels.mark}} {{.RepoDigests}}', image),
      /^first .*@sha256:/,
    )
  })
})
