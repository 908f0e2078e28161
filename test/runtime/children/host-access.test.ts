import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeHostAccess } from '../../../src/runtime/children/host-access.ts'
import { convertSecurityOptions } from '../../../src/spec/keys/conversions.ts'

const access = (HostConfig: object, Mounts: object[] = [], NetworkMode = 'bridge') =>
  describeHostAccess({ HostConfig, Mounts } as never, {
    HostConfig: { NetworkMode, PortBindings: {} },
  })

test('a child with only volumes and restrictions cannot reach its machine', () => {
  assert.equal(
    access({ CapAdd: null, SecurityOpt: ['no-new-privileges'], ReadonlyPaths: ['/proc/sys'] }, [
      { Type: 'volume' },
    ]),
    undefined,
  )
})

test('each way out of a child is named', () => {
  assert.equal(access({ Privileged: true }), 'is privileged')
  assert.equal(
    access({}, [{ Type: 'bind', Source: '/run/docker.sock', RW: false }]),
    'mounts /run/docker.sock of its machine',
  )
  assert.match(access({}, [], 'host') ?? '', /network of its machine/)
  for (const extra of [
    { CapAdd: ['SYS_ADMIN'] },
    { Devices: [{}] },
    { DeviceCgroupRules: ['b *:* rw'] },
    convertSecurityOptions(['systempaths=unconfined']).host ?? {},
    { SecurityOpt: ['seccomp=unconfined'] },
  ])
    assert.match(access(extra) ?? '', /capabilities, devices/)
})
