import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import { computeProxyDigest } from '../../../src/scheduler/ingress/proxy-digest.ts'
import { readStoredRoutes, resolveRoutes } from '../../../src/scheduler/ingress/routes.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { INGRESS_PROJECT } from '../../../src/spec/ingress/system-project.ts'
import { IMAGE, loadProject } from '../../spec/compose/load-project.ts'
import { HASHES, issue } from '../../spec/ingress/secrets.ts'
import { actionsOf, listServed, SECRETS, simulateHosts } from './routed-host.ts'

const ROUTE = { scheme: 'https', name: 'a.test', path: '', port: 80 }

const specOf = async (project: string, keys = '') =>
  toServiceSpec(
    await loadProject(`name: ${project}\nservices: { web: { image: app, ${keys} } }`),
    'web',
    { image: IMAGE, files: [] },
  )

const setUp = (count = 1) => {
  const sim = simulateHosts(count)
  /** Without `routes`, as an older command. */
  const up = async (project: string, routes?: object[], { on = 'h1', keys = '' } = {}) => {
    const ingress = routes && { routes: { web: routes.map((each) => ({ ...ROUTE, ...each })) } }
    await actionsOf(sim, on).up(project, { web: await specOf(project, keys) }, { ingress })
    sim.run(5_000)
  }
  return { sim, up, actions: actionsOf(sim, 'h1'), table: sim.host('h1').table }
}

describe('the routes of a node', () => {
  test('are checked without the command, and a refusal stores nothing', async () => {
    const { up, table, actions } = setUp()
    await up('blog', [{ name: 'taken.test' }])
    const [before, { leaf, key }] = [table.index(), issue('a.test')]
    for (const [route, reason] of [
      [{ name: 'taken.test' }, /taken by blog\/web/],
      [{ name: 'A b' }, /expected the routes/],
      [{ name: '10.0.0.1' }, /an address is no name/],
      [{ deny: ['10.0.0.0/8'] }, /expected the routes/],
      [{ allow: [] }, /1 to 200 ranges/],
      [{ allow: ['10.0.0.0/99'] }, /1 to 200 ranges/],
      [
        {
          users: [...'abcdefgh'].map((name) => ({ name, hash: HASHES.bcrypt.replace('05', '12') })),
        },
        /as 1024 hashes/,
      ],
      [{ users: [] }, /no user/],
      [{ users: [{ name: 'ann', hash: HASHES.bcrypt.slice(0, 40) }] }, /needs a hash/],
      [{ certificate: { chain: leaf, key: issue('a.test').key } }, /belongs to none/],
      [{ certificate: { chain: leaf + key, key } }, /only the chain/],
    ] as const)
      await assert.rejects(
        up('shop', [route]),
        ({ message }: Error) => reason.test(message) && !SECRETS.test(message),
      )
    await assert.rejects(up('shop', undefined, { keys: 'ports: ["80:80"]' }), /ingress has port 80/)
    const ingress = { routes: { web: [ROUTE] } }
    await assert.rejects(actions.up('shop', {}, { ingress }), /services in this request/)
    const { networking: _, ...legacy } = await specOf('shop')
    await assert.rejects(actions.up('shop', { web: legacy }, { ingress }), /has no Compose network/)
    assert.equal(table.index(), before)
  })

  test('may be 1,000 in the cluster', async () => {
    const { up } = setUp()
    await up(
      'shop',
      Array.from({ length: 1_000 }, (_, index) => ({ name: `n${index}.test` })),
    )
    await assert.rejects(up('blog', [{}]), /1001 routes .* may have 1000/)
  })

  test("outlast a rollback, scaling to 0 and an older command's up", async () => {
    const { sim, up, actions } = setUp()
    await up('shop', [{}])
    await up('shop', [{ name: 'b.test' }], { keys: 'user: ann' })
    await actions.rollback('shop', { service: 'web' })
    await up('shop')
    await actions.scale('shop', { web: 0 })
    assert.deepEqual(listServed(sim), ['https://b.test shop/web:80'])
  })

  test('have the port of the version that serves', async () => {
    const { sim, up, actions } = setUp()
    const readPort = () => listServed(sim)[0]?.split(':').at(-1)
    await up('shop', [{}])
    const ingress = { routes: { web: [{ ...ROUTE, port: 81 }] } }
    await actions.up('shop', { web: await specOf('shop', 'user: ann') }, { ingress })
    assert.equal(readPort(), '80')
    const readDigest = () => computeProxyDigest(sim.host('h1').table, sim.host('h1').view!)
    const digest = readDigest()
    sim.run(10_000)
    assert.equal(readPort(), '81')
    assert.notEqual(readDigest(), digest)
    await actions.rollback('shop', { service: 'web' })
    sim.run(10_000)
    assert.equal(readPort(), '80')
    await up('shop', [{ port: 82 }])
    assert.equal(readPort(), '82')
  })

  test("do not return after an older host's down", async () => {
    const { sim, up } = setUp()
    await up('shop', [{}])
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
    await up('blog', [{}])
    await up('shop')
    assert.deepEqual(listServed(sim), ['https://a.test blog/web:80'])
  })

  const heal = async (older: object[], newer: object[]) => {
    const { sim, up, ...rest } = setUp(2)
    sim.partition({ side: ['h2'] })
    await up('shop', older)
    await up('blog', newer, { on: 'h2' })
    await up('shop', older)
    sim.partition({ side: [] })
    sim.run(20_000)
    assert.deepEqual(listServed(sim, 'h1'), listServed(sim, 'h2'))
    return { sim, up, ...rest }
  }

  test('go to the older service after a partition, and to the other when that is removed', async () => {
    const { sim, up, table, actions } = await heal([{}], [{}])
    await up('shop', [{ port: 81 }])
    await assert.rejects(up('blog', [{}]), /taken by shop\/web/)
    assert.deepEqual(listServed(sim), ['https://a.test shop/web:81'])
    const { shadowed } = resolveRoutes(readStoredRoutes(table, sim.host('h1').view!.state))
    assert.equal(shadowed[0]?.takenBy.project, 'shop')
    await actions.down('shop')
    assert.deepEqual(listServed(sim), ['https://a.test blog/web:80'])
  })

  test('leave no guarded path open that has lost in a partition', async () => {
    const guarded = { path: '/admin', allow: ['10.0.0.0/8'], redirect_from: ['b.test'] }
    const { sim } = await heal([{ name: 'b.test' }], [{}, guarded])
    assert.deepEqual(listServed(sim), ['https://b.test shop/web:80'])
  })
})

test('a node refuses every edit of the project of the proxies', async () => {
  const { actions } = setUp()
  for (const edit of [
    () => actions.up(INGRESS_PROJECT, {}, {}),
    () => actions.down(INGRESS_PROJECT),
    () => actions.scale(INGRESS_PROJECT, { proxy: 0 }),
    () => actions.rollback(INGRESS_PROJECT, { service: 'proxy' }),
    () => actions.revert(INGRESS_PROJECT, { services: [] }),
    () => actions.refreshFiles(INGRESS_PROJECT, { service: 'proxy', files: [] }),
    ...(['stop', 'shutdown', 'remove'] as const).map(
      (action) => () => actions.controlReplicas(INGRESS_PROJECT, { action, replicas: [] }),
    ),
  ])
    await assert.rejects(edit, /is the project of the proxies/)
})
