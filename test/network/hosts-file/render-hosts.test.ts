import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createEndpointResolver } from '../../../src/network/endpoints/resolve-endpoints.ts'
import { renderHosts } from '../../../src/network/hosts-file/render-hosts.ts'
import { HOSTILE } from '../../cluster/catalog/random.ts'
import { service } from '../../cluster/outputs/fake-catalog.ts'
import { createRandom } from '../../support/random.ts'

const DOCKER = `127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
fe00::0\tip6-localnet
172.17.0.9\t0123456789ab
`
const render = (current: string, ...services: ReturnType<typeof service>[]): string =>
  renderHosts(current, { services, aliases: [] }).text

/** What a resolver reads: address and names of each line, comments and blank lines skipped. */
const entries = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim().replace(/\s+/g, ' '))
    .filter(Boolean)
const managedEntries = (text: string): string[] => entries(text).slice(entries(DOCKER).length)

const mysql = service(1, { role: 'mysql', service: '172.17.0.3' })
const web = service(2, { role: 'web', service: '172.17.0.4' })

describe('the hosts file', () => {
  test('has one line per role, after the foreign lines', () => {
    const text = render(DOCKER, mysql, web)
    assert.ok(text.startsWith(DOCKER))
    assert.match(text.slice(DOCKER.length), /^# begin.*\n(?:172.*\n){2}# end.*\n$/)
    assert.deepEqual(managedEntries(text), [
      '172.17.0.3 web-1.node.serf mysql',
      '172.17.0.4 web-2.node.serf web',
    ])
    assert.match(text, /^172\.17\.0\.3 web-1\.node\.serf mysql +# kept by serfnode$/m)
  })

  test('gives a role the address of its oldest member', () => {
    const young = service(3, { role: 'mysql', service: '172.17.0.5', timestamp: '1000' })
    const old = service(4, { role: 'mysql', service: '172.17.0.6', timestamp: '999' })
    assert.deepEqual(managedEntries(render(DOCKER, young, old)), [
      '172.17.0.6 web-4.node.serf mysql',
    ])
  })

  test('puts the node name first, since programs take the first name for that of the host', () => {
    const twins = [mysql, { ...web, name: mysql.name }]
    assert.deepEqual(managedEntries(render(DOCKER, ...twins)), [
      '172.17.0.3 web-1.000001.node.serf mysql',
      '172.17.0.4 web-2.000002.node.serf web',
    ])
    const invalid = { ...web, name: 'a..b', id: 'a..b' }
    assert.deepEqual(managedEntries(render(DOCKER, invalid)), ['172.17.0.4 web'])
    const taken = `${DOCKER}10.0.0.1 web-2.node.serf\n`
    assert.deepEqual(managedEntries(render(taken, web)).slice(1), ['172.17.0.4 web'])
  })

  test('follows the endpoints, and adds `all.ROLE`', () => {
    const young = service(3, { role: 'mysql', service: '172.17.0.5', timestamp: '1000' })
    const services = [mysql, young, { ...web, ports: { '80/tcp': ['8080'] } }]
    const endpoints = new Map(
      createEndpointResolver()(services, new Map()).map((endpoint) => [endpoint.name, endpoint]),
    )
    const { text } = renderHosts(DOCKER, { services, aliases: [], endpoints })
    assert.deepEqual(managedEntries(text).sort(), [
      '127.77.137.255 all.web',
      '127.77.171.125 web',
      '127.77.179.118 all.mysql',
      '172.17.0.5 web-3.node.serf mysql',
    ])
    // Podman strips the marks.
    const bare = entries(text).map((line) => `${line.replace(' ', '\t')}\n`)
    assert.deepEqual(
      managedEntries(renderHosts(bare.join(''), { services: [], aliases: [] }).text),
      [],
    )
    endpoints.delete('web')
    assert.doesNotMatch(renderHosts(DOCKER, { services, aliases: [], endpoints }).text, / web /)
  })

  test("drops a role without members, and returns to Docker's text when none is left", () => {
    const text = render(DOCKER, mysql, web)
    assert.deepEqual(managedEntries(render(text, web)), ['172.17.0.4 web-2.node.serf web'])
    assert.equal(render(text), DOCKER)
    assert.equal(render(DOCKER), DOCKER)
  })

  test('is unchanged by a second render', () => {
    const text = render(DOCKER, mysql, web)
    assert.equal(render(text, web, mysql), text)
  })

  test('supports IPv4 and IPv6 addresses', () => {
    const ip = 'fd00:1111:2222:3333:4444:5555:6666:7777'
    const ipv6 = service(5, { role: 'r'.repeat(63), service: ip })
    const text = render(DOCKER, ipv6, web)
    assert.ok(entries(text).includes(`${ip} web-5.node.serf ${'r'.repeat(63)}`))
    assert.equal(render(text, ipv6, web), text)
  })

  test('points link aliases at the node itself, even when a role has the name', () => {
    const { text, omitted } = renderHosts(DOCKER, { services: [mysql], aliases: ['mysql', 'db'] })
    assert.deepEqual(managedEntries(text), ['127.0.0.1 db', '127.0.0.1 mysql'])
    assert.deepEqual(omitted, [{ name: 'mysql', reason: 'an alias of this node' }])
  })

  test('omits a role that is not a valid host name, but keeps no_role', () => {
    const roles = ['my role', 'bank.com', '10', 'no_role', 'C++']
    const services = roles.map((role, i) => service(10 + i, { role }))
    const { text, omitted } = renderHosts(DOCKER, { services, aliases: [] })
    assert.deepEqual(
      managedEntries(text).map((line) => line.split(' ').at(-1)),
      ['no_role'],
    )
    assert.deepEqual(omitted.map(({ name }) => name).sort(), ['10', 'C++', 'bank.com', 'my role'])
    assert.ok(omitted.every(({ reason }) => reason === 'not a host name'))
  })

  test('never redefines a name from a foreign line, in any letter case', () => {
    const current = `${DOCKER}10.0.0.1 Proxy other # web\n`
    const services = [service(1, { role: 'proxy' }), service(3, { role: '0123456789AB' }), web]
    const { text, omitted } = renderHosts(current, { services, aliases: ['other'] })
    assert.deepEqual(managedEntries(text), [
      '10.0.0.1 Proxy other',
      '172.17.0.4 web-2.node.serf web',
    ])
    assert.deepEqual(omitted.map(({ name }) => name).sort(), ['0123456789AB', 'other', 'proxy'])
  })

  test('gives a name to the older of two roles that differ only in case', () => {
    const late = service(1, { role: 'WEB', service: '172.17.0.7', timestamp: '2000' })
    const early = service(2, { role: 'web', service: '172.17.0.8', timestamp: '300' })
    assert.deepEqual(managedEntries(render(DOCKER, late, early)), [
      '172.17.0.8 web-2.node.serf web',
    ])
  })

  test('accepts no name that could break a line, even if the catalog let it through', () => {
    for (const role of HOSTILE) {
      const services = [{ ...web, role }]
      const { text } = renderHosts(DOCKER, { services, aliases: [role] })
      for (const line of managedEntries(text)) {
        assert.match(line, /^(127\.0\.0\.1|172\.17\.0\.4 web-2\.node\.serf) [\w-]+$/)
      }
    }
  })

  test('keeps foreign lines byte for byte, wherever they stand', () => {
    const text = render(DOCKER, mysql, web)
    const later = '# a comment\r\n\n10.9.9.9\tm\xfcller  x\n'
    const moved = render(`${text}${later}`, mysql, web)
    assert.ok(moved.startsWith(`${DOCKER}# a comment\r\n\n10.9.9.9\tm\xfcller  x\n# begin`))
    assert.deepEqual(entries(moved).slice(-2), [
      '172.17.0.3 web-1.node.serf mysql',
      '172.17.0.4 web-2.node.serf web',
    ])
    const inside = text.replace(
      '172.17.0.4 web-2.node.serf web',
      '10.8.8.8 y\n172.17.0.4 web-2.node.serf web',
    )
    assert.ok(entries(render(inside, mysql, web)).includes('10.8.8.8 y'))
    assert.ok(render(`${DOCKER}10.1.1.1 z`, web).startsWith(`${DOCKER}10.1.1.1 z\n# begin`))
    assert.ok(entries(render(`${text}10.1.1.1 z`, web)).includes('10.1.1.1 z'))
  })

  test('recognizes its lines after Podman has rewritten them without marks', () => {
    const desired = { services: [mysql, web], aliases: ['db'] }
    const before = renderHosts(DOCKER, desired).text
    const byPodman = entries(before).map((line) => `${line.replace(' ', '\t')}\n`)
    assert.ok(byPodman.includes('172.17.0.3\tweb-1.node.serf mysql\n'))
    const after = renderHosts(byPodman.join(''), { ...desired, services: [web] })
    assert.deepEqual(after.omitted, [])
    assert.deepEqual(managedEntries(after.text), ['127.0.0.1 db', '172.17.0.4 web-2.node.serf web'])
  })

  test('moves no other line when a name is added, removed or changed', () => {
    const random = createRandom(6)
    let text = DOCKER
    for (let round = 0; round < 400; round++) {
      const services = Array.from({ length: 12 }, (_, i) => i)
        .filter(() => random.below(3) > 0)
        .map((i) => service(i + 1, { role: `role-${i}`, service: `10.0.${random.below(2)}.${i}` }))
      const next = render(text, ...services)
      for (const line of text.slice(DOCKER.length).split('\n')) {
        const [, , name] = line.split(' ')
        if (!line.startsWith('10.') || !next.includes(` ${name} `)) continue
        assert.equal(next.indexOf(` ${name} `) >> 6, text.indexOf(` ${name} `) >> 6, name)
      }
      assert.equal(next, render(next, ...services))
      assert.equal(managedEntries(next).length, services.length)
      text = next
    }
    assert.ok(text.length < DOCKER.length + 64 * 20, 'holes are reused')
  })

  test('keeps its length when a few names are removed, and shrinks when many are', () => {
    const many = Array.from({ length: 60 }, (_, i) => service(i + 1, { role: `role-${i}` }))
    const text = render(DOCKER, ...many)
    const fewer = render(text, ...many.slice(0, 50))
    assert.equal(fewer.length, text.length)
    assert.equal(managedEntries(fewer).length, 50)
    assert.equal(render(fewer, ...many.slice(0, 10)).length, text.length - 64 * (60 - 10 - 16))
  })

  test('aligns its lines to 64 bytes, so that a torn read does not split one', () => {
    for (let size = 0; size < 70; size++) {
      const text = render(`${DOCKER}#${'x'.repeat(size)}\n`, mysql, web)
      assert.equal(text.indexOf('172.17.0.3 web-1.node.serf mysql') % 64, 0)
      assert.equal(text.length % 64, 0)
    }
  })
})

describe('a damaged block', () => {
  const intact = render(DOCKER, mysql, web)
  const block = intact.slice(DOCKER.length)

  test('is repaired wherever it was truncated, and nothing else is lost', () => {
    for (let cut = DOCKER.length; cut < intact.length; cut++) {
      const text = render(intact.slice(0, cut), web)
      const rest = entries(text).filter((line) => !entries(DOCKER).includes(line))
      // A cut in its first line leaves a comment that cannot be recognized as ours.
      assert.deepEqual(rest, ['172.17.0.4 web-2.node.serf web'], `cut at ${cut}`)
      assert.ok(text.startsWith(DOCKER))
    }
  })

  test('is repaired when its start was overwritten', () => {
    for (let cut = 1; cut < block.length; cut++) {
      const text = render(`${DOCKER}${block.slice(cut)}`, web)
      assert.deepEqual(managedEntries(text), ['172.17.0.4 web-2.node.serf web'], `from ${cut}`)
    }
  })

  test('is deduplicated when it occurs or begins twice', () => {
    for (const text of [`${intact}${block}`, `${DOCKER}${block.slice(0, 130)}${block}`]) {
      assert.deepEqual(managedEntries(render(text, web)), ['172.17.0.4 web-2.node.serf web'])
      assert.equal(render(text, web).match(/^# begin/gm)?.length, 1)
    }
  })

  test('loses the padding of an unfinished write', () => {
    assert.equal(render(`${intact}${'\n'.repeat(128)}`, mysql, web), intact)
    assert.equal(render(`${intact}\n\n10.1.1.1 z\n`, mysql, web).match(/\n\n/), null)
  })

  test('is repaired in one step whatever its shape, and foreign lines are kept', () => {
    const random = createRandom(7)
    const pieces = [
      ...intact.split('\n').map((line) => `${line}\n`),
      '10.7.7.7 other\n',
      '\n',
      ' \n',
    ]
    for (let round = 0; round < 2_000; round++) {
      const mess = random.times(12, () => random.pick(pieces)).join('')
      const text = render(`${DOCKER}${mess}`, web, mysql)
      assert.deepEqual(entries(text).slice(-2).sort(), [
        '172.17.0.3 web-1.node.serf mysql',
        '172.17.0.4 web-2.node.serf web',
      ])
      assert.equal(
        entries(text).filter((line) => line === '10.7.7.7 other').length,
        mess.split('10.7.7.7').length - 1,
      )
      assert.equal(render(text, web, mysql), text)
    }
  })
})
