import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findDeadLinks, findRepository, toSiteLink } from '../../site/links.ts'
import { toSidebar, toSitePath } from '../../site/navigation.ts'

const PAGE = 'docs/deploy/https.md'
const repository = { url: 'https://forge.test/ann/serfnode', ref: 'abc' }

test('a link stays on the site if it names a page, and a README is the start of its folder', () => {
  const hrefs = ['dns.md#a_b', '../reference/README.md#data', '../README.md', '#top', 'mailto:a@b']
  assert.deepEqual(
    hrefs.map((href) => toSiteLink(PAGE, href, undefined)),
    ['/deploy/dns.md#a_b', '/reference/index.md#data', '/index.md', '#top', 'mailto:a@b'],
  )
})

test('any other file is opened in the repository, and is no link without one', () => {
  assert.equal(
    toSiteLink(PAGE, '../../README.md#limits', repository),
    'https://forge.test/ann/serfnode/blob/abc/README.md#limits',
  )
  assert.equal(toSiteLink(PAGE, '../../README.md#limits', undefined), undefined)
})

test("the repository comes from a workflow's variables, and needs all three", () => {
  const env = { GITHUB_SERVER_URL: 'https://forge.test', GITHUB_REPOSITORY: 'ann/serfnode' }
  assert.deepEqual(findRepository({ ...env, GITHUB_SHA: 'abc' }), repository)
  assert.equal(findRepository(env), undefined)
})

test('a link is dead without its file or heading, or if it leaves the repository', () => {
  const alive = ['#top', 'https.md#top', '../../README.md#any']
  const dead = ['#gone', 'gone.md', '../../../README.md']
  const links = [...alive, ...dead].map((href, line) => ({ page: PAGE, line, href }))
  const anchors = new Map([[PAGE, new Set(['top'])]])
  assert.deepEqual(findDeadLinks(links, { anchors, exists: (file) => !file.includes('gone') }), [
    `${PAGE}:3: dead link #gone: ${PAGE} has no such heading`,
    `${PAGE}:4: dead link gone.md: there is no docs/deploy/gone.md`,
    `${PAGE}:5: dead link ../../../README.md: it leaves the repository`,
  ])
})

test('a sidebar has a group for each heading of the contents, with each page once', () => {
  const contents = `# Reference
See [the guides](../README.md).
## Hosts
- [Servers](hosts.md), [behind NAT](vpn.md) and [again](hosts.md#join); [here](#hosts)
| [\`x-<name>\`](x.md) | ![a picture](a.png) |
## Examples
[The shop](../../examples/shop)
`
  const items = [
    { text: 'Servers', link: '/reference/hosts.md' },
    { text: 'Behind NAT', link: '/reference/vpn.md' },
    { text: 'x-&lt;name>', link: '/reference/x.md' },
  ]
  const page = 'docs/reference/README.md'
  assert.deepEqual(toSidebar(page, contents, undefined), [{ text: 'Hosts', items }])
  assert.deepEqual(toSidebar(page, contents, repository)[1]?.items, [
    { text: 'The shop', link: `${repository.url}/blob/abc/examples/shop` },
  ])
  assert.deepEqual(['docs/README.md', page].map(toSitePath), ['/', '/reference/'])
})
