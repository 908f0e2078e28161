// @test tier=vm needs=vm alone

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { printOnFailure } from '../../support/failure-logs.ts'
import { IMAGE } from '../../support/images.ts'
import { RECORDS, readWrites } from '../../support/lab/database-writes.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import {
  buildVolumeApp,
  REPLICATED,
  VOLUME_APP,
  WRITER,
} from '../../support/lab/replicated-volume.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { cutPowerAfter } from '../../support/vm/power-cut.ts'
import { addVm, VM_PATIENCE_MS, type Vm } from '../../support/vm/vm.ts'

describe('a replicated volume with a copy on a Debian 13 under QEMU', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let vm: Vm

  const until = <T>(probe: () => Promise<T>) =>
    eventually(probe, { within: VM_PATIENCE_MS, every: 3_000 })
  const listIds = () => readWrites(lab, ['h1']).map(({ id }) => id)
  const findOnH1 = (service: string) => h1.docker('ps', '-qf', `name=shop-${service}-[0-9]`)

  before(async () => {
    await buildVolumeApp()
    const images = [IMAGE, VOLUME_APP]
    lab = await openLab({ hosts: 2, images })
    const host = lab.host('h1')
    h1 = { ...host, tryExec: (line) => host.tryExec(line, { timeoutMs: 2 * VM_PATIENCE_MS }) }
    const ssh = await openSsh(lab)
    vm = await addVm(lab, ssh, h1.address, images)
    await installSshKey(h1, ssh)
    await h1.docker('tag', VOLUME_APP, 'debian:trixie-slim')
    await h1.write(`${RECORDS}/host`, 'h1')
    await h1.exec(['install', '-m', '666', '/dev/null', `${RECORDS}/writes`])
    const reader = { ...WRITER, command: ['sleep', 'infinity'], volumes: ['files:/files'] }
    const project = { services: { reader }, volumes: { files: REPLICATED } }
    await Promise.all([vm.boot(), up(h1, project)])
    printOnFailure(() => run(h1, 'ps'))
    printOnFailure(() => vm.shell('docker ps -a; docker logs --tail 30 serfnode-host 2>&1'))
    await run(h1, 'host', 'add', lab.host('h2').address, vm.address, '--timeout', '10m', '--yes')
    await up(h1, project)
    await until(async () => assert.match(await run(h1, 'ps'), /files-copy.* running .* vm /))
  })
  after(() => lab?.close())

  test('is read there by an app that AppArmor confines', async () => {
    assert.equal(
      await vm.shell('docker exec shop-reader-1 cat /files/seed /proc/self/attr/current'),
      'of the image\ndocker-default (enforce)',
    )
  })

  test('has every acknowledged file on that disk after a power cut, without a repair', async () => {
    // From here on, the VM has the second copy of each write.
    await lab.kill('h2')
    const mounts = ['--volumes-from', await findOnH1('reader'), '-v', `${RECORDS}:/records`]
    const copy = await findOnH1('files-copy')
    await cutPowerAfter(vm, async () => {
      await h1.docker('run', '-d', ...mounts, VOLUME_APP, 'files', 'write')
      await until(async () => assert.ok(listIds().length > 30))
      await h1.docker('pause', copy)
    })
    const input = await vm.shell(
      'cd /var/lib/docker/volumes/shop_files.copy.?/_data/brick/data; tar -c h1-* | base64',
    )
    assert.equal(await h1.docker('inspect', '-f', '{{.State.Status}}', copy), 'paused')
    const check = `base64 -d | tar -xC /tmp; echo ${listIds().join(' ')} | files check /tmp`
    const missing = await h1.exec(['docker', 'run', '-i', VOLUME_APP, 'sh', '-ec', check], {
      input,
    })
    assert.equal(missing.trim(), '')
  })
})
