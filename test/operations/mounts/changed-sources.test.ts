import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { openFolderCluster } from './folder-cluster.ts'

describe('any other change of source is a warning, once it is allowed', () => {
  const subpath = { type: 'volume', source: 'one', target: '/a', volume: { subpath: 'x' } }
  type Side = [volumes: unknown[], imageVolumes?: string[]]
  const cases: [string, Side, Side, RegExp | undefined][] = [
    [
      'another volume',
      [['one:/a']],
      [['two:/a']],
      /volume shop_two at \/a, in place of volume shop_one on h1/,
    ],
    ['a part of the volume', [['one:/a']], [[subpath]], /gets volume shop_one\/x at/],
    [
      'a volume at the folder above',
      [['one:/a/b']],
      [['one:/a']],
      /gets volume shop_one\/b at \/a\/b/,
    ],
    ['no mount', [['one:/a']], [[]], /gets no mount at \/a/],
    ['a tmpfs', [['one:/a']], [[{ type: 'tmpfs', target: '/a' }]], /gets a tmpfs at/],
    [
      'a folder for a volume',
      [['one:/a']],
      [['./new:/a']],
      /gets \S+\/new at \/a, in place of volume/,
    ],
    ['a volume for a folder', [['./data:/a']], [['one:/a']], /in place of \S+\/data on h1/],
    ['a copy for a folder', [['./data:/a']], [['./data:/a:ro']], /gets a copy of \.\/data at/],
    ['an anonymous volume for a named one', [['one:/a']], [['/a']], /gets a new, empty volume at/],
    [
      "a named volume for the image's",
      [[], ['/a']],
      [['one:/a'], ['/a']],
      /in place of volume \w{64}/,
    ],
    [
      'an anonymous volume that is dropped',
      [['/a']],
      [[]],
      /no mount at \/a, in place of volume \w{64}/,
    ],
    [
      'an image with a volume inside a mount',
      [['one:/a']],
      [['one:/a'], ['/a/b']],
      /volume of its image at \/a\/b, in place of volume shop_one\/b/,
    ],
    [
      'an image that has moved its volume',
      [[], ['/a/b']],
      [[], ['/a']],
      /of its image at \/a; if the image has moved/,
    ],
    ["not the image's volume, which is inherited", [[], ['/a']], [[], ['/a/']], undefined],
    ['not a volume that only the old image declared', [[], ['/a']], [[]], undefined],
    ['not an anonymous volume that stays', [['/a']], [['/a']], undefined],
    ['not an added mount', [['one:/a']], [['one:/a', 'two:/b', '/c', './data:/a/x:ro']], undefined],
    ["not a stateless service's first volume", [[]], [[], ['/a']], undefined],
    [
      'not a part that stays within its folder',
      [['.:/a', './data:/a/data']],
      [['.:/a']],
      undefined,
    ],
    ['not a copy for a copy', [['./data:/a:ro']], [['./other:/a:ro']], undefined],
    ['not a folder for a copy', [['one:/b', './data:/a:ro']], [['one:/b', './data:/a']], undefined],
    [
      'not a read-only mount or a tmpfs inside another',
      [['one:/a']],
      [['one:/a', 'two:/a/b:ro', { type: 'tmpfs', target: '/a/c' }]],
      undefined,
    ],
    [
      'not the volume of an image that had only copies',
      [['./data:/a:ro']],
      [['./data:/a:ro'], ['/b']],
      undefined,
    ],
    ['not a path of the system', [['one:/a', '/run/a:/b']], [['one:/a', '/run/b:/b']], undefined],
  ]
  for (const [title, [before, old = []], [after, next = []], expected] of cases)
    test(title, async (t) => {
      const { up, put } = await openFolderCluster(t)
      put('data/rows')
      await up(before, { imageVolumes: old })
      const { warnings } = await up(after, { imageVolumes: next, allowNewVolumes: true })
      assert.equal(warnings.length, expected ? 1 : 0, `${warnings}`)
      assert.match(`${warnings}`, expected ?? /^$/)
    })

  test('another volume, while the host of the service is away', async (t) => {
    const { up, h1, h2, state, cluster } = await openFolderCluster(t)
    state.place = () => h2
    await up(['one:/a'])
    const used = { name: 'shop_one', host: 'h2', state: 'used', project: 'shop', service: 'db' }
    const others = [{ project: 'blog' }, { service: 'web' }, { state: 'unused' }, { number: 1 }]
    cluster.volumes.push(used, ...others.map((it) => ({ ...used, name: 'other', ...it })))
    const plan = async (volume: string) =>
      (await up([volume], { isDryRun: true, allowNewVolumes: true })).warnings
    assert.equal((await plan('two:/a')).length, 1)
    state.reachable = [h1]
    assert.deepEqual(await plan('one:/a'), [])
    assert.deepEqual(await plan('two:/a'), ['db no longer gets volume shop_one on h2'])
  })
})

test('a project file that its host mounts directly is no change', async (t) => {
  const { up, put } = await openFolderCluster(t, { isOnHost: true })
  put('static/page')
  await up(['./static:/www:ro'])
  assert.deepEqual((await up(['./static:/www:ro'])).warnings, [])
})
