import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { openRoutedHost } from '../routes/routed-host.ts'

const DB = '  db: { image: app }\n'
const replica = (project: string, service: string, at: string) => ({
  project,
  service,
  addresses: { [`${project}_default`]: at },
})

describe('the first up of a service that 1.18.0 has left open', () => {
  const open = async (t: TestContext, blogEnv: string[] = []) => {
    const shop = await openRoutedHost(t)
    const { host, sim, up, specOf } = shop
    await up(DB)
    const { reachable_from: _, networking, ...db } = specOf('db')
    sim.up('h1', { db: { ...db, networking } })
    sim.up('h1', { app: { ...db, container: { ...db.container, Env: blogEnv } } }, 'blog')
    sim.run(5_000)
    host.answers['/v1/services'] = { services: [{ role: 'host' }] }
    host.answers['/v1/replicas'] = {
      replicas: [
        replica('shop', 'db', '10.1.0.5'),
        replica('shop', 'web', '10.1.0.6'),
        replica('wiki', 'app', '10.2.0.5'),
        replica('news', 'db', '10.3.0.5'),
        replica('serfnode-ingress', 'proxy', '10.4.0.5'),
      ],
    }
    const connect = async (client: string, server = '10.1.0.5'): Promise<void> => {
      await host.run('serfnode-router', {})
      const stdout = `tcp 6 9 ESTABLISHED src=${client} dst=10.2.7.1 sport=1 dport=2 src=${server} dst=10.1.7.2 sport=2`
      Object.assign(host.docker, { exec: async () => ({ exitCode: 0, stdout, stderr: '' }) })
    }
    return { ...shop, connect }
  }

  test('closes it if nobody calls it from outside its networks', async (t) => {
    const { up, specOf, connect } = await open(t, [
      'URL=redis://mydb.shop.serf',
      'SITE=db.shop.example.com',
    ])
    await connect('10.1.0.6')
    assert.match(await up(DB), /1 service unchanged/)
    assert.deepEqual(specOf('db').reachable_from, [])
  })

  for (const name of ['db.shop.serf:6379', 'u:p@db.shop/0'])
    test(`refuses if another project has ${name} in its settings, and takes the key that it prints`, async (t) => {
      const { up, refuses, specOf } = await open(t, [`URL=redis://${name}`])
      await refuses(DB, /cut blog off from db.*x-serfnode: \{ reachable_from: \[blog\] \}/s)
      await up('  db: { image: app, x-serfnode: { reachable_from: [blog] } }\n')
      assert.deepEqual(specOf('db').reachable_from, ['blog'])
    })

  test('refuses while another project is connected, until the file closes it', async (t) => {
    const { up, refuses, connect } = await open(t)
    await connect('10.2.0.5')
    await refuses(DB, /reachable_from: \[wiki\]/)
    await up(`${DB}x-serfnode: { reachable_from: [] }\n`)
  })

  for (const [title, client, server] of [
    ['from the internet', '203.0.113.9', '10.1.0.5'],
    ['from the HTTPS proxy', '10.4.0.5', '10.1.0.5'],
    ['to another service', '10.2.0.5', '10.1.0.6'],
    ["to another project's db", '10.2.0.5', '10.3.0.5'],
  ] as const)
    test(`takes no connection ${title} for a caller`, async (t) => {
      const { up, connect } = await open(t)
      await connect(client, server)
      await up(DB)
    })

  test('takes no service for a caller that shares a network with it', async (t) => {
    const { up, sim, specOf } = await open(t)
    const db = specOf('db')
    sim.up(
      'h1',
      { app: { ...db, container: { ...db.container, Env: ['A=db.shop.serf'] } } },
      'news',
    )
    await up(DB)
  })

  test('refuses in a cluster with node images', async (t) => {
    const { host, refuses } = await open(t)
    host.answers['/v1/services'] = { services: [{ role: 'host' }, { role: 'cache' }] }
    await refuses(DB, /reachable_from: \[nodes\]/)
  })
})
