import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { HostConfig } from '../../../src/drivers/docker/container-types.ts'
import { childContainer } from '../../../src/runtime/children/child-container.ts'
import { planFiles } from '../../../src/runtime/files/container-files.ts'
import { childSettings } from '../child-settings.ts'
import { parentNode } from '../fixtures.ts'

const KEY = '/run/secrets/key'

const delivery = (HostConfig: HostConfig, path = KEY, implicit: string[] = []): string => {
  const file = { name: path.slice(1), content: '', mode: 0o444 }
  const { copied, mounted } = planFiles([file], { HostConfig }, implicit)
  return [...copied.map(() => 'copied'), ...mounted.map(() => 'mounted')].join() || 'dropped'
}

describe('a config or secret', () => {
  const cases: [string, string, Parameters<typeof delivery>][] = [
    ['copied', 'without mounts', [{}]],
    ['copied', 'beside a mount with a similar name', [{ Tmpfs: { '/run/secret': '' } }]],
    ['mounted', 'with a read-only root', [{ ReadonlyRootfs: true }]],
    ['mounted', 'below a tmpfs', [{ Tmpfs: { '/run': '' } }]],
    ['mounted', 'below a tmpfs at /var/run', [{ Tmpfs: { '/var/run': '' } }]],
    ['mounted', 'below a volume', [{ Mounts: [{ Type: 'volume', Target: '/run/secrets/' }] }]],
    ['mounted', 'below a bind mount', [{ Binds: ['/srv:/run:z'] }]],
    ['mounted', "below the image's volume", [{}, KEY, ['/run']]],
    ['mounted', 'over a file of the engine', [{}, '/etc/resolv.conf']],
    ['dropped', 'if a mount has the same target', [{ Binds: [`/srv/key:${KEY}`] }]],
  ]
  for (const [expected, situation, input] of cases) {
    test(`is ${expected} ${situation}`, () => assert.equal(delivery(...input), expected))
  }

  test('recreates a child only if an existing container could not get it', () => {
    const files = [{ path: KEY, content: Buffer.from('k'), uid: 0, gid: 0, mode: 0o444 }]
    const changesHash = (settings: Parameters<typeof childSettings>[1]): boolean =>
      childContainer(childSettings('app', settings), parentNode()).specHash !==
      childContainer(childSettings('app', { ...settings, files }), parentNode()).specHash
    assert.equal(changesHash({}), false)
    assert.equal(
      changesHash({ volumes: [{ type: 'volume', target: '/run', read_only: false }] }),
      false,
    )
    assert.equal(changesHash({ read_only: true }), true)
  })
})
