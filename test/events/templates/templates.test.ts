import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { after, describe, test } from 'node:test'
import { createCatalog, type ListedMember } from '../../../src/cluster/catalog/catalog.ts'
import { templateData } from '../../../src/events/templates/template-data.ts'
import { createTemplates } from '../../../src/events/templates/templates.ts'
import { compileTemplate } from '../../../src/lib/template.ts'
import { pause } from '../../../src/lib/time.ts'
import { untilEqual } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const PAGE = resolve(import.meta.dirname, '../../../docs/nodes/templates.md')
const SELF = { name: 'me', role: 'proxy', address: '10.0.0.9', host: 'h1' }

const listedMember = (
  i: number,
  role: string,
  tags: Record<string, string> = {},
): ListedMember => ({
  name: `${role}-${i}`,
  addr: `10.0.0.${i}`,
  port: 7946,
  status: 'alive',
  tags: { name: `${role}-${i}`, role, service: `10.0.0.${i}`, timestamp: `${100 + i}`, ...tags },
})
const WEB = { ports: '80t32768|9100t9100' }
const MEMBERS = [
  listedMember(1, 'web', WEB),
  listedMember(2, 'web', WEB),

  listedMember(3, 'redis', { ports: '6379t6379' }),
  listedMember(4, 'redis', { ports: '6379t6379', lead: '9' }),
]

const render = async (text: string, members: ListedMember[]): Promise<string> => {
  const catalog = createCatalog({ self: 'me' })
  catalog.apply(members)
  return (await compileTemplate(text))(templateData(catalog.snapshot(), SELF))
}

describe('the template examples in the docs', () => {
  const example = (name: string): string => {
    const text = readFileSync(PAGE, 'utf8')
    const block = new RegExp(`\`\`\`liquid ${name}\\n([\\s\\S]*?)\`\`\``).exec(text)?.[1]
    assert.ok(block, name)
    return block
  }

  test('list each web server with the port at which it is reachable', async () => {
    const text = await render(example('nginx'), MEMBERS)
    assert.deepEqual(text.match(/server 10.*/g), ['server 10.0.0.1:80;', 'server 10.0.0.2:80;'])
    assert.match(await render(example('nginx'), []), /server 127\.0\.0\.1:1;/)
    assert.equal(await render(example('hosts'), MEMBERS), '10.0.0.1 web-1\n10.0.0.2 web-2\n\n')
  })

  test('send writes to the leader', async () => {
    const text = await render(example('haproxy'), MEMBERS)
    assert.match(text, /server redis-4 10\.0\.0\.4:6379\n$/)
  })

  test('give Prometheus valid JSON, with many members and with none', async () => {
    const targets = JSON.parse(await render(example('prometheus'), MEMBERS))
    assert.deepEqual(targets[1], { targets: ['10.0.0.2:9100'], labels: { node: 'web-2' } })
    assert.deepEqual(JSON.parse(await render(example('prometheus'), [])), [])
  })
})

describe('the ports of a member', () => {
  test('are unmapped where this node reaches all of them, and otherwise the published ones', async () => {
    const catalog = createCatalog({ self: 'me' })
    catalog.apply(MEMBERS)
    const ips = new Map([['web-1', '127.77.0.1']])
    const text = '{% for one in roles.web %}{{ one.address }}:{{ one.ports["80"] }} {% endfor %}'
    const data = templateData({ ...catalog.snapshot(), ips }, SELF)
    assert.equal(await (await compileTemplate(text))(data), '127.77.0.1:80 10.0.0.2:32768 ')
  })
})

describe('a file rendered from a template', () => {
  const stop = new AbortController()
  after(() => stop.abort())
  const start = (
    every: number,
    deliver: (text: string) => Promise<void>,
    read: () => Promise<string | undefined> = async () => undefined,
  ) => {
    const catalog = createCatalog({ self: 'me' })
    const text = '{% for one in roles.web %}{{ one.name }} {% endfor %}'
    const templates = createTemplates({
      templates: [{ child: 'proxy', path: '/list', text, every }],
      self: SELF,
      catalog,
      log: recordingLogger(),
      signal: stop.signal,
      checkMs: 50,
      read,
      deliver: async (_, rendered) => {
        await deliver(rendered)
        return true
      },
    })
    void templates.run()
    return { catalog, templates }
  }

  test('exists when the child starts, and then follows the members', async () => {
    const delivered: string[] = []
    const { catalog, templates } = start(0, async (text) => void delivered.push(text))
    catalog.apply(MEMBERS.slice(0, 1))
    const [file] = await templates.renderFiles('proxy')
    assert.deepEqual([file?.text, delivered], ['web-1 ', []])
    catalog.apply(MEMBERS)
    await untilEqual(() => delivered, ['web-1 web-2 '])
  })

  test('keeps following the members after an agent restart, without needless writes', async () => {
    const delivered: string[] = []
    const deliver = async (text: string) => void delivered.push(text)
    const { catalog } = start(0, deliver, async () => 'web-1 ')
    catalog.apply(MEMBERS.slice(0, 1))
    catalog.apply(MEMBERS)
    await untilEqual(() => delivered, ['web-1 web-2 '])
  })

  test('changes at most once per interval while many members join', async () => {
    const delivered: string[] = []
    const { catalog, templates } = start(500, async (text) => void delivered.push(text))
    const startedAt = performance.now()
    await templates.renderFiles('proxy')
    const many = Array.from({ length: 50 }, (_, i) => listedMember(i + 1, 'web'))
    for (const i of many.keys()) {
      catalog.apply(many.slice(0, i + 1))
      await pause(2)
    }
    await untilEqual(() => delivered.at(-1)?.split(' ').length, 51)
    const intervals = Math.ceil((performance.now() - startedAt) / 500)
    assert.ok(
      delivered.length <= intervals + 1,
      `${delivered.length} changes in ${intervals} intervals`,
    )
  })

  test('is delivered again after the child rejected it', async () => {
    let refusals = 2
    const delivered: string[] = []
    const { catalog, templates } = start(0, async (text) => {
      if (refusals-- > 0) throw new Error('refused')
      delivered.push(text)
    })
    await templates.renderFiles('proxy')
    catalog.apply(MEMBERS)
    await untilEqual(() => delivered, ['web-1 web-2 '])
  })
})
