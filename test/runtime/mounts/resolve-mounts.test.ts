import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { HostConfig } from '../../../src/drivers/docker/container-types.ts'
import { resolveMounts } from '../../../src/runtime/mounts/resolve-mounts.ts'
import { copyVolumeName } from '../../../src/runtime/mounts/stored-copies.ts'
import { copyId, type MountedPath } from '../../../src/spec/service/mounted-paths.ts'

const HASH = 'a'.repeat(32)
const BIND = { Type: 'bind', Source: '/x', Target: '/in' } as const
const resolve = (host: HostConfig, path: Partial<MountedPath>) =>
  resolveMounts(
    { host, paths: [{ source: '/x', hosts: [], ...path }] },
    new Map([[copyId(HASH), '/copy']]),
  )

test('a copy replaces only the read-only mount of its path, and its volume is held', () => {
  const Binds = ['/x:/writable', '/x2:/other:ro']
  const volume = copyVolumeName(HASH)
  assert.deepEqual(resolve({ Binds: ['/x:/in:ro,z', ...Binds] }, { copy: HASH }), {
    Binds,
    Mounts: [
      { ...BIND, Source: '/copy', ReadOnly: true },
      {
        Type: 'volume',
        Source: volume,
        Target: `/.${volume}`,
        ReadOnly: true,
        VolumeOptions: { NoCopy: true },
      },
    ],
  })
})

test('a path with content keeps its options, except that the engine may not create it', () => {
  const mountsOf = (host: HostConfig) => resolve(host, { has_content: true }).Mounts
  assert.deepEqual(mountsOf({ Binds: ['/x:/in'] }), [{ ...BIND, BindOptions: {} }])
  assert.deepEqual(mountsOf({ Binds: ['/x:/in:ro,rslave'] }), [
    { ...BIND, ReadOnly: true, BindOptions: { Propagation: 'rslave' } },
  ])
  assert.deepEqual(mountsOf({ Mounts: [{ ...BIND, BindOptions: { CreateMountpoint: true } }] }), [
    { ...BIND, BindOptions: {} },
  ])
})

test('a path that is relabelled for SELinux, and a mount of another type, stay as they are', () => {
  const host = { Binds: ['/x:/a:ro,z', '/x:/b:Z'], Mounts: [{ ...BIND, Type: 'volume' as const }] }
  assert.deepEqual(resolve(host, { has_content: true }), host)
})

test('a service without a copy or content keeps its configuration', () => {
  assert.deepEqual(resolve({ Binds: ['/x:/in'] }, {}), { Binds: ['/x:/in'] })
})
