// @test tier=proof needs=docker
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { IMAGE, SOCKET } from '../../support/images.ts'
import { echoing, fetchEcho, PROXY_CONTAINER } from '../../support/ingress.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, up } from '../../support/lab/shop.ts'

const SITE = 'http://shop.test'

const shell = (host: LabHost, script: string) => host.exec(['sh', '-ec', script])
const listObjects = (host: LabHost) =>
  shell(
    host,
    "docker ps -a --format '{{.Names}}'; docker network ls -f type=custom --format '{{.Name}}'",
  )

describe('the proxy of a host', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const atH2 = () => ({ from: h1, at: h2.address })
  const visitorAtH2 = async (url = SITE) =>
    (await fetchEcho(url, atH2())).headers['x-forwarded-for']
  const inspectProxy = (host: LabHost, field: string) =>
    host.docker('inspect', '-f', `{{${field}}}`, PROXY_CONTAINER)
  const startNodeOnH2 = async (image: string) => {
    const settings = ['-e', 'SERFNODE_HOST=1', '-e', `PEER=${await run(h1, 'token')}`]
    const state = ['-v', 'serfnode-host:/var/lib/serfnode']
    await shell(h2, 'if docker stop serfnode-host; then docker rm -v serfnode-host; fi')
    await h2.docker('run', '-d', '--name', 'serfnode-host', ...SOCKET, ...state, ...settings, image)
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await up(h1, { services: { web: echoing('v1', SITE) } })
  })
  after(() => lab?.close())

  test('starts on a host that joins', async () => {
    await startNodeOnH2(IMAGE)
    await untilEqual(visitorAtH2, h1.address)
  })

  test("follows its own node's image, and loses no request", async () => {
    const other = await inspectProxy(h1, '.Id')
    const image = await shell(
      h2,
      `id=$(docker create ${IMAGE}); docker commit $id next; docker rm -v $id >/dev/null`,
    )
    const request = `curl -s --noproxy '*' -m 30 -o /dev/null -w '%{http_code}\\n' -H 'Host: shop.test' ${h2.address}`
    const statuses = shell(
      h1,
      `until [ -e /run/done ]; do ${request} || true; sleep 0.1; done | sort -u`,
    )
    try {
      await startNodeOnH2('next')
      await untilEqual(() => inspectProxy(h2, '.Image'), image)
      await eventually(async () =>
        assert.equal((await listObjects(h2)).match(/ingress-proxy/g)?.length, 1),
      )
    } finally {
      await h1.write('/run/done', '')
    }
    assert.deepEqual([await statuses, await inspectProxy(h1, '.Id')], ['200', other])
  })

  test('returns after a crash', async () => {
    const started = await inspectProxy(h2, '.State.StartedAt')
    await shell(h2, `kill -KILL ${await inspectProxy(h2, '.State.Pid')}`)
    await eventually(async () =>
      assert.notEqual(await inspectProxy(h2, '.State.StartedAt'), started),
    )
    await untilEqual(visitorAtH2, h1.address)
  })

  test('has other ports and IPv6 when host set returns', async () => {
    await run(h1, 'host', 'set', 'ingress_ports=8080,8443', 'ingress_ipv6=on')
    assert.equal(await visitorAtH2(`${SITE}:8080`), h1.address)
    assert.match(
      await inspectProxy(h2, 'json .NetworkSettings.Networks'),
      /"GlobalIPv6Address":"fd/,
    )
    await assert.rejects(visitorAtH2(), /connect/)
  })

  test('is removed by leave', async () => {
    await run(h1, 'host', 'set', 'ingress_ports=', 'ingress_ipv6=')
    await run(h2, 'leave')
    assert.equal(await listObjects(h2), '')
  })

  test('does not keep the node of a lone host after the last down', async () => {
    await eventually(() => run(h1, 'host', 'rm', '--yes', 'h2'))
    await run(h1, 'down', '-f', SHOP_FILE)
    assert.equal(await listObjects(h1), '')
  })
})
