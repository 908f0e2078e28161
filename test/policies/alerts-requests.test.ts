import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { describe, type TestContext, test } from 'node:test'
import { sendAlert } from '../../src/agent/host/send-alert.ts'
import {
  formatAlert,
  toAlertPayload,
  toTestPayload,
} from '../../src/policies/alerts/format-alert.ts'
import { listReceivers } from '../../src/spec/service/alert-receivers.ts'
import { snippet } from '../support/docs.ts'

const DOCUMENTED = JSON.parse(snippet('reference/alerts.md', 'The webhook', 'json'))
const HOSTILE = '\x1b[31m<!channel> @everyone ```\r\nClick: <https://example.com|here> \u202e"}'

describe('the format of an alert', () => {
  test('for a webhook is that of the guide, and keeps any text', () => {
    const { status, cluster, sender, opened, time, ...problem } = { ...DOCUMENTED, detail: HOSTILE }
    const record = {
      status,
      problem,
      openedAt: Date.parse(opened),
      sentAt: Date.parse(time),
      relapses: 0,
    }
    const { body } = formatAlert('webhook', toAlertPayload(record, { cluster, sender }))
    assert.deepEqual(JSON.parse(body), { ...DOCUMENTED, detail: HOSTILE })
  })

  test('as text keeps the last of many steps, which covers the whole host', () => {
    const steps = [...Array(9).fill({ text: 'promote one' }), DOCUMENTED.steps.at(-1)]
    assert.match(formatAlert('ntfy', { ...DOCUMENTED, steps }).body, /: serfnode host rm h1$/m)
  })

  test('for Slack mentions nobody, and keeps a log inside its code block', () => {
    const message: string = JSON.parse(
      formatAlert('slack', { ...DOCUMENTED, title: HOSTILE, detail: HOSTILE }).body,
    ).text
    assert.doesNotMatch(message, /[<>\r\u202e]|@\w|\[31m/)
    assert.deepEqual(
      message.split('```').map((part) => part.includes('Click')),
      [true, true, false],
    )
  })

  test('for ntfy has fixed headers, and a body that is too short to become an attachment', () => {
    const detail = HOSTILE + '🔥'.repeat(5_000)
    const symptoms = Array(50).fill({ ...DOCUMENTED.symptoms[0], detail })
    const { headers, body } = formatAlert('ntfy', {
      ...DOCUMENTED,
      title: detail,
      detail,
      symptoms,
    })
    assert.deepEqual(headers, formatAlert('ntfy', DOCUMENTED).headers)
    assert.deepEqual([headers.priority, body.split('\n').length], ['high', 6])
    assert.ok(Buffer.byteLength(body) < 4_096)
  })
})

test('the name of a receiver has only its kind and domain', () => {
  const heartbeats = [
    'https://SECRET:SECRET@SECRET.example.com/SECRET?SECRET',
    'http://192.0.2.1:81/SECRET',
  ]
  const settings = { destinations: [], heartbeats, heartbeat_interval: 1_000, resolve_after: 1 }
  assert.deepEqual(
    listReceivers([['shop', settings]]).map(({ name }) => name),
    ['heartbeat at example.com', 'heartbeat at 192.0.2.1:81'],
  )
})

test("Slack's format goes to /slack below a hook of Discord, and elsewhere to the URL as given", () => {
  const sentTo = (format: 'slack' | 'webhook', url: string) => {
    const settings = { heartbeats: [], heartbeat_interval: 1_000, resolve_after: 1 }
    return listReceivers([['shop', { ...settings, destinations: [{ format, url }] }]])[0]?.url
  }
  const hook = 'https://discord.com/api/webhooks/12/a-B_c'
  assert.equal(sentTo('slack', hook), `${hook}/slack`)
  assert.equal(sentTo('slack', `${hook}/?thread_id=3`), `${hook}/slack?thread_id=3`)
  assert.equal(sentTo('webhook', hook), hook)
  for (const url of [`${hook}/slack`, hook.replace('discord.com', 'chat.example')])
    assert.equal(sentTo('slack', url), url)
})

describe('sendAlert', () => {
  const REQUEST = formatAlert('ntfy', toTestPayload({ cluster: 'büro', sender: 'h1' }, 0))
  const limits = { timeoutMs: 10_000, signal: new AbortController().signal }

  const serve = async (t: TestContext, listener: RequestListener) => {
    const server = createServer(listener).listen(0, '127.0.0.1')
    t.after(() => server.close().closeAllConnections())
    await once(server, 'listening')
    return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/SECRET` }
  }

  test('posts a message, and calls a heartbeat with GET', async (t) => {
    const seen: unknown[] = []
    const { url } = await serve(t, async (request, response) => {
      seen.push([request.method, request.url, await text(request)])
      response.writeHead(204).end()
    })
    for (const request of [REQUEST, undefined])
      assert.equal(await sendAlert(url, request, limits), undefined)
    assert.deepEqual(seen, [
      ['POST', '/SECRET', REQUEST.body],
      ['GET', '/SECRET', ''],
    ])
  })

  test('sends basic authentication, also with a bare % in the password', async (t) => {
    const seen: unknown[] = []
    const { url } = await serve(t, ({ headers }, response) => {
      seen.push(headers.authorization)
      response.end()
    })
    for (const user of ['me:p%40ss@', 'me:100%sure@', ':token@', ''])
      assert.equal(await sendAlert(url.replace('//', `//${user}`), REQUEST, limits), undefined)
    assert.deepEqual(seen, [
      ...['me:p@ss', 'me:100%sure', ':token'].map((each) => `Basic ${btoa(each)}`),
      undefined,
    ])
  })

  test('does not wait for the end of a response', async (t) => {
    const { url } = await serve(t, (_, response) => response.write('more to come'))
    assert.equal(await sendAlert(url, REQUEST, limits), undefined)
  })

  for (const [body, reason] of Object.entries({
    'OK (not found)': /^it has no check with this URL/,
    'OK (rate limited)\n': /too frequent/,
    '{"ok":false,"msg":"Monitor SECRET not found or not active."}': /"ok": false; check the URL/,
    'Webhook message delivery failed with error: SECRET': /could not deliver/,
  }))
    test(`takes a 200 for a failure if it says: ${body.trim()}`, async (t) => {
      const { url } = await serve(t, (_, response) => {
        response.write(body.slice(0, 3), () => response.end(body.slice(3)))
      })
      for (const request of [REQUEST, undefined]) {
        const error = (await sendAlert(url, request, limits)) ?? 'sent'
        assert.match(error, reason)
        assert.doesNotMatch(error, /SECRET/)
      }
    })

  test('takes a body that only contains such words for a success', async (t) => {
    for (const body of [
      'OK',
      'not found',
      'OK (not found) was the last line of its log',
      '{"ok":true,"echo":{"ok":false,"text":"OK (not found)"}}',
      'stored: Webhook message delivery failed',
    ]) {
      const { url } = await serve(t, (_, response) => response.end(body))
      assert.equal(await sendAlert(url, REQUEST, limits), undefined, body)
    }
  })

  test('reads only the start of an endless body, and takes one that is cut off', async (t) => {
    let sentBytes = 0
    const endless = await serve(t, (_, response) => {
      const more = (error?: Error | null): void => {
        sentBytes += 2 ** 16
        if (!error) response.write(Buffer.alloc(2 ** 16), more)
      }
      more()
    })
    assert.equal(await sendAlert(endless.url, REQUEST, limits), undefined)
    assert.ok(sentBytes < 2 ** 23, `${sentBytes} bytes`)
    const cut = await serve(t, ({ socket }, response) => response.write('O', () => socket.end()))
    assert.equal(await sendAlert(cut.url, REQUEST, limits), undefined)
  })

  const failures: Record<string, RequestListener> = {
    'it answered 404': ({ url }, response) => response.writeHead(404, url).end(url),
    'it answered 307; redirects are not followed, so give the final URL': ({ url }, response) =>
      response.writeHead(url === '/SECRET' ? 307 : 200, { location: '/SECRET/new' }).end(),
    'the request failed: ECONNRESET': ({ socket }) => socket.destroy(),
  }
  for (const [reason, listener] of Object.entries(failures))
    test(`says only that ${reason}`, async (t) => {
      assert.equal(await sendAlert((await serve(t, listener)).url, REQUEST, limits), reason)
    })

  test('gives up on a receiver that is slow, has no TLS, or is down', async (t) => {
    const { url, server } = await serve(t, () => {})
    assert.equal(
      await sendAlert(url, REQUEST, { ...limits, timeoutMs: 50 }),
      'it did not answer in time',
    )
    assert.match(
      (await sendAlert(url.replace('http', 'https'), REQUEST, limits))!,
      /^the request failed: \w+$/,
    )
    server.close()
    assert.equal(await sendAlert(url, REQUEST, limits), 'it refused the connection')
  })
})
