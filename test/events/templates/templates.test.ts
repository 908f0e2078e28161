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

const memberOf = (at: number, role: string, tags: Record<string, string> = {}): ListedMember => ({
  name: `${role}-${at}`,
  addr: `10.0.0.${at}`,
  port: 7946,
  status: 'alive',
  tags: { name: `${role}-${at}`, role, service: `10.0.0.${at}`, timestamp: `${100 + at}`, ...tags },
})
const WEB = { ports: '80t32768|9100t9100' }
const MEMBERS = [
  memberOf(1, 'web', WEB),
  memberOf(2, 'web', WEB),

  memberOf(3, 'redis', { ports: '6379t6379' }),
  memberOf(4, 'redis', { ports: '6379t6379', lead: '9' }),
]

const fill = async (text: string, members: ListedMember[]): Promise<string> => {
  const catalog = createCatalog({ self: 'me' })
  catalog.apply(members)
  return (await compileTemplate(text))(templateData(catalog.snapshot(), SELF))
}

describe('the examples of the page', () => {
  const example = (name: string): string => {
    const text = readFileSync(PAGE, 'utf8')
    const found = new RegExp(`\`\`\`liquid ${name}\\n([\\s\\S]*?)\`\`\``).exec(text)?.[1]
    assert.ok(found, name)
    return found
  }

  test('list each web server at the port at which it is reached', async () => {
    const text = await fill(example('nginx'), MEMBERS)
    assert.deepEqual(text.match(/server 10.*/g), ['server 10.0.0.1:80;', 'server 10.0.0.2:80;'])
    assert.match(await fill(example('nginx'), []), /server 127\.0\.0\.1:1;/)
    assert.equal(await fill(example('hosts'), MEMBERS), '10.0.0.1 web-1\n10.0.0.2 web-2\n\n')
  })

  test('send writes to the member that leads', async () => {
    const text = await fill(example('haproxy'), MEMBERS)
    assert.match(text, /server redis-4 10\.0\.0\.4:6379\n$/)
  })

  test('are JSON where Prometheus wants that, with many members and with none', async () => {
    const targets = JSON.parse(await fill(example('prometheus'), MEMBERS))
    assert.deepEqual(targets[1], { targets: ['10.0.0.2:9100'], labels: { node: 'web-2' } })
    assert.deepEqual(JSON.parse(await fill(example('prometheus'), [])), [])
  })
})

describe('the ports of a member', () => {
  test('are its own where this node reaches all of them, else those of its host', async () => {
    const catalog = createCatalog({ self: 'me' })
    catalog.apply(MEMBERS)
    const ips = new Map([['web-1', '127.77.0.1']])
    const text = '{% for one in roles.web %}{{ one.address }}:{{ one.ports["80"] }} {% endfor %}'
    const data = templateData({ ...catalog.snapshot(), ips }, SELF)
    assert.equal(await (await compileTemplate(text))(data), '127.77.0.1:80 10.0.0.2:32768 ')
  })
})

describe('a file made from a template', () => {
  const ended = new AbortController()
  after(() => ended.abort())
  const keeping = (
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
      signal: ended.signal,
      checkMs: 50,
      read,
      deliver: async (_, now) => {
        await deliver(now)
        return true
      },
    })
    void templates.run()
    return { catalog, templates }
  }

  test('is there at the start of the child, and follows the members from then on', async () => {
    const delivered: string[] = []
    const { catalog, templates } = keeping(0, async (text) => void delivered.push(text))
    catalog.apply(MEMBERS.slice(0, 1))
    const [file] = await templates.filesOf('proxy')
    assert.deepEqual([file?.text, delivered], ['web-1 ', []])
    catalog.apply(MEMBERS)
    await untilEqual(() => delivered, ['web-1 web-2 '])
  })

  test('goes on to follow them when the agent was restarted, and is not written without need', async () => {
    const delivered: string[] = []
    const deliver = async (text: string) => void delivered.push(text)
    const { catalog } = keeping(0, deliver, async () => 'web-1 ')
    catalog.apply(MEMBERS.slice(0, 1))
    catalog.apply(MEMBERS)
    await untilEqual(() => delivered, ['web-1 web-2 '])
  })

  test('changes at most once in its time while many members come', async () => {
    const delivered: string[] = []
    const { catalog, templates } = keeping(500, async (text) => void delivered.push(text))
    await templates.filesOf('proxy')
    const many = Array.from({ length: 50 }, (_, at) => memberOf(at + 1, 'web'))
    for (const at of many.keys()) {
      catalog.apply(many.slice(0, at + 1))
      await pause(2)
    }
    await untilEqual(() => delivered.at(-1)?.split(' ').length, 51)
    assert.ok(delivered.length <= 3, `${delivered.length} changes`)
  })

  test('is tried again when the child has refused it', async () => {
    let refusals = 2
    const delivered: string[] = []
    const { catalog, templates } = keeping(0, async (text) => {
      if (refusals-- > 0) throw new Error('refused')
      delivered.push(text)
    })
    await templates.filesOf('proxy')
    catalog.apply(MEMBERS)
    await untilEqual(() => delivered, ['web-1 web-2 '])
  })
})
