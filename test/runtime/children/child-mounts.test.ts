import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { MountPoint } from '../../../src/drivers/docker/container-types.ts'
import { childMounts } from '../../../src/runtime/children/child-mounts.ts'
import { shareableMounts } from '../../../src/runtime/volumes/shareable-mounts.ts'
import { childSettings } from '../child-settings.ts'
import { ANONYMOUS, bind, parentNode, volume } from '../fixtures.ts'

describe("of its node's mounts, a child gets", () => {
  const state = volume('state', '/var/lib/serfnode')
  const cases: [string, MountPoint[], string[]][] = [
    [
      'the shared folder and volumes',
      [volume(ANONYMOUS, '/serfnode'), volume('d', '/data')],
      ['/serfnode', '/data'],
    ],
    ['a folder of the host', [bind('/srv/site', '/site')], ['/site']],
    ['not the socket', [bind('/var/run/docker.sock', '/var/run/docker.sock')], []],
    ['not the socket under its other name', [bind('/run/docker.sock', '/x')], []],
    ['not the root of the host', [bind('/', '/host')], []],
    ['not the root of the host elsewhere', [bind('/', '/elsewhere')], []],
    ['not what lies below the prefix', [bind('/srv', '/host/srv')], []],
    ['a path that merely begins like the host prefix', [bind('/srv', '/hostess')], ['/hostess']],
    ['not /run', [bind('/run', '/x')], []],
    ['not /var/run', [bind('/var/run/', '/x')], []],
    ['not /var', [bind('/var', '/x')], []],
    ['not the folder of containerd', [bind('/run/containerd', '/x')], []],
    ['not the data of the engine', [bind('/var/lib', '/x')], []],
    ['a directory inside /run', [bind('/run/mine', '/x')], ['/x']],
    ['not the state', [state], []],
    ['not the state at a second place', [state, volume('state', '/backup')], []],
    [
      'not a parent of the state directory',
      [bind('/srv/all/state', '/var/lib/serfnode'), bind('/srv/all', '/all')],
      [],
    ],
    ['not what is mounted above the state', [volume('lib', '/var/lib')], []],
    [
      'not what is mounted in the state',
      [bind('/srv/secret.json', '/var/lib/serfnode/secret.json')],
      [],
    ],
    ['not the run folder', [bind('/srv/x', '/run/serfnode')], []],
    [
      'not the token secret, even if unused, but other secrets',
      [
        bind('/srv/a', '/run/secrets/serfnode_token'),
        bind('/srv/b', '/run/secrets/db'),
        bind('/srv/a', '/a'),
      ],
      ['/run/secrets/db'],
    ],
    ['not a tmpfs', [{ Type: 'tmpfs', Source: '', Destination: '/t', RW: true }], []],
    [
      'not the socket when it lies elsewhere on the host',
      [bind('/opt/d.sock', '/var/run/docker.sock'), bind('/opt', '/opt')],
      [],
    ],
  ]
  for (const [name, mounts, expected] of cases) {
    test(name, () => {
      const targets = shareableMounts(mounts, parentNode()).map(({ Destination }) => Destination)
      assert.deepEqual(targets, expected)
    })
  }

  test('not the private paths', () => {
    const mounts = [bind('/srv/token', '/run/secrets/token'), bind('/srv/x', '/run/secrets/other')]
    const node = parentNode(mounts, { privatePaths: ['/run/secrets/token'] })
    assert.deepEqual(shareableMounts(mounts, node), [mounts[1]])
  })

  test('not the socket by way of the legacy host prefix', () => {
    const mounts = [bind('/rootfs', '/host'), bind('/rootfs/run', '/x')]
    assert.deepEqual(shareableMounts(mounts, parentNode()), [])
  })
})

describe('the mounts of a child', () => {
  test('come from the node, its siblings and the YAML, and the later one wins at the same target', () => {
    const node = parentNode([
      volume('n1', '/a'),
      volume('n2', '/b'),
      volume('n3', '/c'),
      volume('n4', '/d'),
    ])
    const siblings = new Map([['db', [volume('s2', '/b'), volume('s3', '/c/')]]])
    const child = childSettings('app', {
      volumes: [{ type: 'volume', source: 'y3', target: '/c', read_only: true }],
      volumes_from: ['db'],
      tmpfs: { '/d': '' },
    })
    assert.deepEqual(childMounts(child, node, siblings).mounts, [
      { Type: 'volume', Source: 'n1', Target: '/a' },
      { Type: 'volume', Source: 's2', Target: '/b' },
      { Type: 'volume', Source: 'y3', Target: '/c', ReadOnly: true },
    ])
  })

  test('are the same in whatever order the engine lists those of the node', () => {
    const [first, second] = [volume('n1', '/a'), volume('n2', '/b')]
    const mountsFor = (mounts: MountPoint[]) =>
      childMounts(childSettings('app'), parentNode(mounts), new Map())
    assert.deepEqual(mountsFor([first, second]), mountsFor([second, first]))
  })

  test('use Binds for host paths, so that the engine creates missing ones, unless a path has a colon', () => {
    const child = childSettings('app', {
      volumes: [
        { type: 'bind', source: '/srv/a', target: '/a', read_only: true },
        { type: 'bind', source: '/srv/b:c', target: '/b', read_only: false },
        { type: 'volume', target: '/anonymous', read_only: false },
      ],
    })
    const { binds, mounts } = childMounts(child, parentNode(), new Map())
    assert.deepEqual(binds, ['/srv/a:/a:ro'])
    assert.deepEqual(mounts, [
      { Type: 'volume', Target: '/anonymous' },
      { Type: 'bind', Source: '/srv/b:c', Target: '/b' },
    ])
  })

  test('list borrowed anonymous volumes, but not those that the YAML names', () => {
    const node = parentNode([volume(ANONYMOUS, '/serfnode'), volume('named', '/data')])
    const declared = 'e'.repeat(64)
    const child = childSettings('app', {
      volumes: [{ type: 'volume', source: declared, target: '/old', read_only: false }],
    })
    assert.deepEqual(childMounts(child, node, new Map()).borrowed, [ANONYMOUS])
  })

  test('do not list the volumes of an external container as borrowed', () => {
    const external = new Map([['container:data', [volume(ANONYMOUS, '/data')]]])
    const child = childSettings('app', { volumes_from: ['container:data'] })
    const { mounts, borrowed } = childMounts(child, parentNode(), external)
    assert.deepEqual([mounts[0]?.Source, borrowed], [ANONYMOUS, []])
    const bySibling = new Map([...external, ['db', [volume(ANONYMOUS, '/data')]]])
    const next = childSettings('next', { volumes_from: ['db'] })
    assert.deepEqual(childMounts(next, parentNode(), bySibling).borrowed, [])
  })

  test('include the socket if the YAML says so, with a warning', () => {
    const child = childSettings('app', {
      volumes: [
        {
          type: 'bind',
          source: '/var/run/docker.sock',
          target: '/var/run/docker.sock',
          read_only: false,
        },
      ],
    })
    const { binds, warnings } = childMounts(child, parentNode(), new Map())
    assert.deepEqual(binds, ['/var/run/docker.sock:/var/run/docker.sock'])
    assert.match(warnings.join(), /root on this host/)
  })
})
