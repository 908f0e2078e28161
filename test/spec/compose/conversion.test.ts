import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import { requiredCapabilities } from '../../support/required-capabilities.ts'
import { IMAGE, loadProject } from './load-project.ts'

const specOf = async (
  keys: string,
  image = IMAGE,
  convert = toServiceSpec,
): Promise<ServiceSpec> => {
  const text = `
services:
  web: {image: app, ${keys}}
  db: {image: db, container_name: database}
volumes: {data: }`
  return convert(await loadProject(text), 'web', { image, files: [] })
}

describe('the request for a container', () => {
  test('has the devices of reservations, CDI names and gpus side by side', async () => {
    const { host } = await specOf(
      'gpus: [{device_ids: [a]}], devices: [vendor.com/fpga=1], deploy: {resources: {reservations: {devices: [{capabilities: [tpu]}]}}}',
    )
    assert.deepEqual(host.DeviceRequests, [
      { Driver: '', Count: -1, DeviceIDs: [], Capabilities: [['tpu']], Options: {} },
      { Driver: 'cdi', DeviceIDs: ['vendor.com/fpga=1'] },
      { Driver: '', Count: 0, DeviceIDs: ['a'], Capabilities: [['gpu']], Options: {} },
    ])
  })

  test('has no empty word for an empty command or entrypoint', async () => {
    const { container } = await specOf('command: [], entrypoint: ""')
    assert.deepEqual([container.Cmd, container.Entrypoint], [[], []])
  })

  test('takes volumes from a service by its container_name', async () => {
    const { host } = await specOf('volumes_from: ["db:ro", "container:other"]')
    assert.deepEqual(host.VolumesFrom, ['database:ro', 'other'])
  })

  test('unmasks paths itself for systempaths=unconfined', async () => {
    const { host } = await specOf('security_opt: [systempaths=unconfined]')
    assert.deepEqual([host.SecurityOpt, host.MaskedPaths, host.ReadonlyPaths], [[], [], []])
  })

  test('has every option of the long mount syntax', async () => {
    const { host } = await specOf(`volumes: [
      {type: bind, source: /a, target: /a},
      {type: bind, source: /b, target: /b, bind: {recursive: readonly, propagation: rslave}},
      {type: volume, target: /c, volume: {nocopy: true, labels: [a=b]}},
      {type: image, source: tools, target: /d, image: {subpath: bin}}]`)
    assert.deepEqual(host.Binds, ['/a:/a'])
    const BindOptions = {
      Propagation: 'rslave',
      CreateMountpoint: true,
      ReadOnlyForceRecursive: true,
    }
    assert.deepEqual(host.Mounts, [
      { Type: 'bind', Source: '/b', Target: '/b', BindOptions },
      { Type: 'volume', Target: '/c', VolumeOptions: { NoCopy: true, Labels: { a: 'b' } } },
      { Type: 'image', Source: 'tools', Target: '/d', ImageOptions: { Subpath: 'bin' } },
    ])
  })

  test('needs a recent host only for a mount that an old one would get wrong', async () => {
    const needs = async (mount: string): Promise<string[]> =>
      requiredCapabilities(withCapabilityConstraints(await specOf(`volumes: [${mount}]`)))
    assert.deepEqual(await needs('"data:/a:z"'), ['networks'])
    assert.deepEqual(await needs('"data:/a:Z"'), ['networks', 'volume-relabel'])
    assert.deepEqual(await needs('{type: image, source: a, target: /a}'), [
      'networks',
      'image-mounts',
    ])
  })
})

describe('the version of a service', () => {
  test("changes if a name without a value removes one of the image's variables", async () => {
    const image = { ...IMAGE, variables: ['UNSET'] }
    const [kept, removed] = [
      await specOf('environment: [A=1]', image),
      await specOf('environment: [A=1, UNSET]', image),
    ]
    assert.notEqual(removed.version, kept.version)
  })
})
