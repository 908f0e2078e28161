import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { loadProject } from './load-project.ts'

const fileWith = (ingress: string): string =>
  `services:\n  web:\n    image: app\n    x-serfnode:\n      ingress: ${ingress}\n`

const read = async (ingress: string, override?: string) => {
  const readOthers = async (path: string) =>
    override && path === '/shop/compose.override.yaml' ? fileWith(override) : Promise.reject()
  const { services } = await loadProject(fileWith(ingress), { readOthers })
  return services['web']?.['x-serfnode']?.ingress
}

const refuses = (loading: Promise<unknown>, reason: string) =>
  assert.rejects(loading, ({ message }: Error) => {
    assert.match(message, new RegExp(`compose.yaml:${reason}`))
    return !message.includes('hunter')
  })

describe('x-serfnode.ingress', () => {
  test('has one spelling for each URL, name and range, which reads as itself', async () => {
    const routes = await read(
      '[Shop.Example.COM./Api/, "HTTP://*.a.test/", { url: "https://Bücher.test", port: "81", strip_path: false, redirect_from: WWW.a.test., allow: [10.0.0.1, 10.1.2.3/16, "2001:DB8::1"] }]',
    )
    assert.deepEqual(routes, [
      { url: 'https://shop.example.com/Api' },
      { url: 'http://*.a.test' },
      {
        url: 'https://xn--bcher-kva.test',
        port: 81,
        redirect_from: ['www.a.test'],
        allow: ['10.0.0.1/32', '10.1.0.0/16', '2001:db8::1/128'],
      },
    ])
    assert.deepEqual(await read(JSON.stringify(routes)), routes)
  })

  test('is refused with its line if a URL is invalid', async () => {
    for (const [reason, ...urls] of [
      ['is empty', '', '/api'],
      ['scheme', 'ws://a.test'],
      ['basic_auth', 'https://ann:hunter@a.test'],
      ['"a.test:8080".*remove the port', 'a.test:8080'],
      ['an address', '10.0.0.1', '[::1]'],
      ['as a list', 'a.test, b.test', 'a.test\nb.test'],
      [
        'labels',
        'a_b.test',
        'a..test',
        'a.*.test',
        '*',
        'a.test?x',
        'a.test#x',
        `${'a'.repeat(64)}.test`,
      ],
      ['remove the "\\*"', 'a.test/api/*'],
      ['a path has', 'a.test/a b', 'a.test/../a', 'a.test//a', 'a.test/a?b', 'a.test/%41'],
    ])
      for (const url of urls) await refuses(read(JSON.stringify(url)), `5:.*${reason}`)
  })

  test('is refused if a guard is empty or wrong, rather than open to all', async () => {
    for (const keys of [
      'allow: []',
      'allow: ""',
      'allow: null',
      'allow: 10.0.0.0/33',
      'alow: 10.0.0.1',
      'basic_auth: ""',
      'basic_auth: null',
      'basic_auth: "ann:hunter"',
      'basic_auth: ["ann:hunter"]',
      'basic_auth: undeclared',
      'redirect_from: b.test/old',
    ])
      await refuses(read(`{ url: a.test, ${keys} }`), '5:')
  })

  test('merges with an override file', async () => {
    const [a, b] = [{ url: 'https://a.test' }, { url: 'https://b.test' }]
    assert.deepEqual(await read('a.test', 'b.test'), [b])
    assert.deepEqual(await read('[a.test, b.test]', '[{ url: A.test/, port: 1 }]'), [
      b,
      { ...a, port: 1 },
    ])
    assert.deepEqual(await read('{ url: a.test, port: 1 }', '{ url: b.test }'), [{ ...b, port: 1 }])
    assert.deepEqual(await read('[a.test]', '!override [b.test]'), [b])
    assert.equal(await read('a.test', '!reset null'), undefined)
  })
})

test('a mistake in x-serfnode.acme_dns is reported without its values', async () => {
  for (const keys of [
    'provider: a, environment: TOKEN=hunter',
    'provider: a, environment: { TOKEN=hunter }',
    'provider: a, environment: ["TOKEN: hunter"]',
    'provider: --help',
    'environment: { TOKEN: hunter }',
  ])
    await refuses(loadProject(`x-serfnode: { acme_dns: { ${keys} } }\n${fileWith('a.test')}`), '1:')
})

test('the resolvers of x-serfnode.acme_dns are addresses with an optional port', async () => {
  const load = (list: string[]) =>
    loadProject(
      `x-serfnode: { acme_dns: { provider: a, resolvers: ${JSON.stringify(list)} } }\n${fileWith('a.test')}`,
    )
  const valid = ['192.0.2.1', '192.0.2.1:65535', '2001:db8::1', '[2001:db8::1]:53']
  assert.deepEqual((await load(valid))['x-serfnode']?.acme_dns?.resolvers, valid)
  for (const text of [
    'a.org',
    '--help',
    '192.0.2.1:0',
    '192.0.2.1:65536',
    '[192.0.2.1]:53',
    '::1,::2',
  ])
    await refuses(load([text]), '1:.*the IP address of a DNS resolver')
})
