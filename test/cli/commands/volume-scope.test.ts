import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { confirm, readAnswer, requireConsent } from '../../../src/operations/streams/confirm.ts'
import { createStockedHost } from '../stocked-host.ts'

const [ID, OTHER_ID] = ['20270115-020011-ab12', '20270116-020011-cd34']
const COPY = `data.standby-${ID}`
const OWNER = { host: 'h1', project: 'shop', service: 'db' }

const stockVolumes = async (t: TestContext, custody: object = {}) => {
  const host = createStockedHost(t)
  await host.startNode()
  for (const name of ['data', COPY, `data.superseded-${ID}`]) await host.docker.createVolume(name)
  Object.assign(host.placement, { custody, volumes: [{ ...OWNER, name: 'data', state: 'used' }] })
  return host
}

describe('volume rm', () => {
  const transfer = { id: ID, volumes: ['data'], kept: [] }

  test('refuses the volume of a service, even if no container has it', async (t) => {
    await (await stockVolumes(t)).refuses('volume rm -y data', /volume of a service/)
  })

  test('names that project in the advice to delete it, and says that it stops', async (t) => {
    const advice = /volume ls\nto stop its whole project, .*: serfnode down -v -p shop$/m
    await (await stockVolumes(t)).refuses('volume rm -y data', advice)
  })

  const needs = {
    'a standby series': { standbys: [transfer] },
    'a move': { moves: [{ ...transfer, phase: 'copying' }] },
    'a handover that is not installed yet': { handovers: [{ ...transfer, id: OTHER_ID }] },
  }
  for (const [need, custody] of Object.entries(needs)) {
    test(`refuses a copy of ${need}`, async (t) => {
      await (await stockVolumes(t, custody)).refuses(`volume rm -y ${COPY}`, /still needed/)
    })
  }

  test('deletes one copy that nothing needs, and only with consent', async (t) => {
    const host = await stockVolumes(t, {
      standbys: [{ ...transfer, id: OTHER_ID }],
      moves: [{ ...transfer, phase: 'failed' }],
      handovers: [
        { ...transfer, installed: true },
        { ...transfer, id: OTHER_ID, volumes: ['logs'], taken: 'noon' },
      ],
    })
    await host.refuses(`volume rm ${COPY}`, /will be deleted from h1\n/)
    assert.deepEqual(await host.removes(`volume rm -y ${COPY}`), [COPY])
  })

  test('warns of the writes that a promotion has left behind', async (t) => {
    const host = await stockVolumes(t, {
      handovers: [{ ...transfer, installed: true, taken: 'noon' }],
    })
    await host.refuses(`volume rm data.superseded-${ID}`, /all that was written after noon/)
  })
})

describe('volume forget', () => {
  test('forgets only the lost volume that is named, and only with consent', async (t) => {
    const host = await stockVolumes(t)
    const anonymous = host.anonymous('cache')
    host.placement['volumes'] = [
      { ...OWNER, name: 'data', state: 'used' },
      { ...OWNER, name: 'shop_uploads', state: 'lost' },
      { ...OWNER, name: 'shop_uploads2', state: 'lost' },
      { ...OWNER, name: anonymous, state: 'lost', number: 1 },
    ]
    await host.refuses('volume forget -y data', /no volume called/)
    await host.refuses(`volume forget -y ${anonymous.slice(0, 11)}`, /no volume called/)
    await host.refuses('volume forget shop_uploads', /--yes/)
    await host.succeed('volume forget -y shop_uploads')
    await host.succeed(`volume forget -y ${anonymous.slice(0, 12)}`)
    assert.deepEqual(`${host.posts}`.match(/(?<="name":")[^"]+/g), ['shop_uploads', anonymous])
  })
})

describe('consent to a deletion', () => {
  test('is only a yes on the first line', async (t) => {
    const { context } = createStockedHost(t)
    for (const typed of ['', '\n', 'n\n', 'yesterday\n', 'no way\n', '\ny\n'])
      await assert.rejects(requireConsent('it goes', 'rm', context(typed)), /it goes/)
    await requireConsent('it goes', 'rm', context('Yes\n'))
    const stdin = Readable.from(['y', 'ikes\n'])
    assert.equal(await readAnswer('Remove?', { ...context(), stdin }), false)
    assert.equal(await readAnswer('Remove?', context()), undefined)
  })

  test('is not taken from a pipe, or from a user who cannot see the question', async (t) => {
    const { context } = createStockedHost(t)
    assert.equal(
      await confirm('Remove?', { ...context(''), stdin: Readable.from(['y\n']) }),
      undefined,
    )
    assert.equal(await confirm('Remove?', { ...context('y\n'), err: context().err }), undefined)
  })
})
