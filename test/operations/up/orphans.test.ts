import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { NodeError } from '../../../src/connect/api/node-error.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { requireProject } from '../../../src/operations/project/find-project.ts'
import { upProject } from '../../../src/operations/up/up-project.ts'
import { serviceView } from '../../cli/stocked-host.ts'
import { openShop } from './previewed-shop.ts'

const REMOVAL = '/v1/projects/shop/down?only=old'
const OLD = '  old: { image: app, network_mode: none }\n'
const debug = (keys = '') => `  debug: { image: app, network_mode: none, ${keys} }\n`

/** `old` has left the file, and `debug` is now in a profile. */
const openOrphaned = async (t: TestContext) => {
  const shop = await openShop(t)
  await shop.up('', OLD + debug())
  await shop.up('', debug('profiles: [x]'))
  /** With `typed`, it runs on a terminal. */
  const up = async (options: object, typed?: string) => {
    let output = ''
    const screen = { isTTY: typed !== undefined, write: (text: string) => (output += text) }
    const context = { ...shop.context(typed), err: createScreen(screen as never, {}) }
    const project = await requireProject({}, context, 'up')
    await upProject(project, { services: [], ...options }, context)
    return output
  }
  return { ...shop, up, removals: () => shop.posts.filter((post) => post.includes('/down')) }
}

describe('a service that is no longer in the file', () => {
  for (const [title, typed, asksAboutOrphans] of [
    ['the user says no', 'n\n', true],
    ['there is no terminal', undefined, true],
    ['the command is not to ask', 'y\n', false],
  ] as const) {
    test(`stays, with a warning, if ${title}`, async (t) => {
      const { up, removals } = await openOrphaned(t)
      assert.match(await up({ asksAboutOrphans }, typed), /no longer in the file: old;/)
      assert.deepEqual(removals(), [])
    })
  }

  test('stays in silence with COMPOSE_IGNORE_ORPHANS', async (t) => {
    const { up, removals, env } = await openOrphaned(t)
    env['COMPOSE_IGNORE_ORPHANS'] = '1'
    assert.doesNotMatch(await up({ asksAboutOrphans: true }, 'y\n'), /old/)
    assert.deepEqual(removals(), [])
  })

  test('is in the plan, and is removed, if the user says yes', async (t) => {
    const { up, removals } = await openOrphaned(t)
    const output = await up({ asksAboutOrphans: true }, 'y\n')
    assert.match(output, /old: no longer in the file. Remove\?.*will remove old/s)
    assert.doesNotMatch(output, /warning/)
    assert.deepEqual(removals(), [REMOVAL])
  })

  test('is all that --remove-orphans removes: other projects and profiles stay', async (t) => {
    const { up, removals, env, answers } = await openOrphaned(t)
    env['COMPOSE_IGNORE_ORPHANS'] = '1'
    answers['/v1/projects'] = {
      services: ['shop/web', 'shop/debug', 'shop/old', 'shop2/cache'].map(serviceView),
    }
    await up({ removeOrphans: true })
    assert.deepEqual(removals(), [REMOVAL])
  })

  test('is not removed for an up that the node would refuse', async (t) => {
    const { up, removals, route } = await openOrphaned(t)
    route('preview', () => {
      throw new NodeError({ status: 409, code: 'conflict', detail: 'the port is taken' })
    })
    await assert.rejects(up({ removeOrphans: true }), /the port is taken/)
    assert.deepEqual(removals(), [])
  })
})
