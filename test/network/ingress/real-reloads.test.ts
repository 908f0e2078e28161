// @test tier=fast needs=docker
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { after, before, describe, it } from 'node:test'
import { PROXY_PORTS, PROXY_STOP_SIGNAL } from '../../../src/network/ingress/proxy-command.ts'
import { renderProxyBundle } from '../../../src/network/ingress/render-bundle.ts'
import { HEALTH_PATH } from '../../../src/spec/ingress/system-project.ts'
import { docker, inspect, sweep } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { startProxy, type TestProxy } from './fixture.ts'
import { issue, SETTINGS, toInput, USERS } from './inputs.ts'

const NAME = 'sntest-haproxyreloads'

describe('the life of the real proxy', () => {
  let proxy: TestProxy
  before(async () => {
    proxy = await startProxy(NAME)
  })
  after(() => sweep(NAME))

  const other = issue('other.test')
  const certificates = new Map([
    ['shop.test', issue('shop.test')],
    ['other.test', other],
  ])
  const serving = (...urls: string[]) =>
    toInput({ certificates, routes: ['shop.test', ...urls].map((url) => proxy.route(url)) })
  const workers = async () =>
    (await docker('top', NAME, '-o', 'pid,comm')).match(/\d+(?= +haproxy)/g)
  const exitCode = async () => {
    const { State } = await inspect(NAME)
    return State.Running ? undefined : State.ExitCode
  }

  it('listens once it has a bundle, also one without routes and certificates', async () => {
    await assert.rejects(proxy.ask('http://shop.test/'), { code: 'ECONNREFUSED' })
    await proxy.load({ settings: { ...SETTINGS, hasIpv6: true } })
    await proxy.expect({ [`http://any${HEALTH_PATH}`]: 200, 'http://shop.test/': 404 })
  })

  it('serves a new route when the reload returns, and loses no request or WebSocket', async () => {
    await proxy.load(serving())
    const headers = {
      connection: 'upgrade',
      upgrade: 'websocket',
      'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
    }
    const [, socket] = await once(proxy.open('shop.test/', { headers }), 'upgrade')
    let isDone = false
    const visit = async (method: string) => {
      while (!isDone) await proxy.echo('shop.test/', { method })
    }
    const reload = async () => {
      for (let count = 200; count < 205; count++) {
        await proxy.load(
          serving(...Array.from({ length: count + 1 }, (_, n) => `http://n${n}.test`)),
        )
        await proxy.echo(`http://n${count}.test/`)
      }
    }
    await Promise.all([
      visit('GET'),
      visit('POST'),
      reload().finally(() => {
        isDone = true
      }),
    ])
    socket.write('still here')
    assert.equal(String(await once(socket, 'data')), 'still here')
    socket.destroy()
  })

  it('answers once more on a connection that was idle during a reload', async () => {
    const socket = connect(PROXY_PORTS.http, proxy.address)
    const request = `POST ${HEALTH_PATH} HTTP/1.1\r\nHost: any\r\nContent-Length: 0\r\n\r\n`
    socket.write(request)
    await once(socket, 'readable')
    await proxy.load(serving('idle.test'))
    socket.write(request)
    assert.equal((await text(socket)).match(/200 OK/g)?.length, 2)
  })

  it('ends old processes, and starts none for the same bundle', async () => {
    await proxy.load(serving())
    await untilEqual(async () => (await workers())?.length, 1)
    const earlier = await workers()
    await proxy.load(serving())
    assert.deepEqual(await workers(), earlier)
  })

  it('serves all but a certificate that HAProxy refuses, and says so each time', async () => {
    const bundle = renderProxyBundle(serving('http://new.test')).replace(
      other.key,
      issue('x.test').key,
    )
    const output = 'HAProxy refuses the certificate of other.test, and serves all else\n'
    for (const _ of [1, 2])
      assert.deepEqual(await proxy.deliver(bundle), { isLoaded: false, output })
    await proxy.expect({ 'shop.test/': 'a /', 'http://new.test/': 'a /' })
  })

  it('keeps serving when a bundle is cut off or refused, and prints no secret', async () => {
    await proxy.load(serving())
    const bundle = renderProxyBundle(toInput({}))
    assert.match((await proxy.deliver(bundle.slice(0, -5))).output, /incomplete/)
    for (const secret of [other.key.split('\n')[1], USERS[0]?.hash]) {
      const { isLoaded, output } = await proxy.deliver(bundle.replace('maxconn', () => `${secret}`))
      assert.equal(isLoaded, false)
      assert.match(output, /^HAProxy did not start: .*unknown keyword '\.\.\..*\n$/)
    }
    await proxy.echo('shop.test/')
  })

  it('streams an answer, and finishes it before it stops', async () => {
    const response = await proxy.start('shop.test/held')
    await once(response, 'readable')
    await docker('kill', '-s', PROXY_STOP_SIGNAL, NAME)
    await eventually(() => assert.rejects(proxy.ask('http://shop.test/'), { code: 'ECONNREFUSED' }))
    const output = 'the proxy is stopping\n'
    assert.deepEqual(await proxy.deliver('damaged'), { isLoaded: false, output })
    proxy.a.held[0]?.end('last')
    assert.equal(await text(response), 'first\nlast')
    await untilEqual(exitCode, 0)
  })

  it('starts again with the last bundle that it has accepted', async () => {
    await docker('start', NAME)
    await eventually(() => proxy.echo('shop.test/'))
  })

  it('fails when HAProxy dies, so that it is restarted', async () => {
    await proxy.load(serving())
    await docker('exec', '-d', NAME, 'sh', '-c', 'kill -9 $(pidof haproxy)')
    await untilEqual(async () => (await exitCode()) > 0, true)
  })
})
