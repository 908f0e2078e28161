// @test tier=slow needs=docker
// One host changes from a published port 80 to a route, and back.
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { INGRESS_PROJECT } from '../../../src/spec/ingress/system-project.ts'
import { HASHES } from '../../spec/ingress/secrets.ts'
import { untilEqual } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { APP_PORT, echoing, fetchEcho, untilServed, visit } from '../../support/ingress.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { replicasOn, run, serving, up } from '../../support/lab/shop.ts'

const SITE = 'http://shop.test/'
const PUBLISHED = { services: { web: { ...echoing('own'), ports: [`80:${APP_PORT}`] } } }

const routed = (ingress?: unknown) => ({
  services: { web: echoing('routed', ingress) },
  secrets: { users: { file: '/srv/users' } },
})

describe('the ports of ingress', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost

  const onH1 = (...flags: string[]) => ({ from: h1, at: h1.address, flags })
  const readVersion = async () => (await fetchEcho(SITE, onH1())).version

  before(async () => {
    lab = await openLab({ hosts: 1 })
    h1 = lab.host('h1')
    await up(h1, PUBLISHED)
  })
  after(() => lab?.close())

  test('fail up while a foreign container has one', async () => {
    await h1.docker(
      'run',
      '-d',
      '--name=other',
      '-p',
      '443:443',
      '--entrypoint=sleep',
      IMAGE,
      '999',
    )
    await assert.rejects(
      up(h1, routed(SITE)),
      /compose.yaml:1:.*ingress: port 443 is taken on this host by the container other/,
    )
    await h1.docker('rm', '-f', 'other')
    assert.equal(await readVersion(), 'own')
  })

  test('pass from a service to the proxy in one up', async () => {
    await up(h1, routed(SITE))
    assert.equal(await readVersion(), 'routed')
  })

  test('ask for a password of any accepted hash, without a new container', async () => {
    // The container that the last update replaced drains also after `up` has returned.
    await untilEqual(async () => (await replicasOn([h1])).length, 1)
    const containers = await replicasOn([h1])
    await h1.write(
      '/srv/users',
      Object.entries(HASHES)
        .map((user) => user.join(':'))
        .join('\r\n'),
    )
    await up(h1, routed({ url: SITE, basic_auth: 'users' }))
    for (const name of Object.keys(HASHES)) {
      await fetchEcho(SITE, onH1('-u', `${name}:pw`))
      assert.equal((await visit(SITE, onH1('-u', `${name}:wrong`))).status, 401)
    }
    assert.deepEqual(await replicasOn([h1]), containers)
  })

  test('keep a site up if the port of its route is mistyped', async () => {
    await assert.rejects(
      up(h1, routed({ url: SITE, port: 81 })),
      /:1:\d+: .*ingress.port: web does not listen on port 81, but on 3000/,
    )
    assert.notEqual((await visit(SITE, onH1())).status, 503)
  })

  test('fail up if nothing listens on the routed one', async () => {
    await assert.rejects(
      up(h1, routed([SITE, { url: `${SITE}new`, port: 81 }])),
      /new does not answer: web does not listen on port 81, but on 3000/,
    )
    await up(h1, routed(SITE))
  })

  test('follow the program to another, and back in a rollback', async () => {
    const moved = (text: string) => ({
      services: { web: { ...serving(text), 'x-serfnode': { ingress: SITE } } },
    })
    await assert.rejects(up(h1, moved('')), /no text/)
    assert.equal((await untilServed(SITE, onH1())).version, 'routed')
    await up(h1, moved('moved'))
    assert.match((await visit(SITE, onH1())).body, /^moved/)
    await run(h1, 'rollback', '-y', '-p', 'shop', 'web')
    assert.equal((await untilServed(SITE, onH1())).version, 'routed')
  })

  test('stay with the proxy until the last route is removed', async () => {
    await assert.rejects(
      run(h1, 'compose', '-p', INGRESS_PROJECT, 'down'),
      /project of the proxies/,
    )
    await assert.rejects(up(h1, PUBLISHED), /compose.yaml:1:.*port 80 is taken.*remove all routes/s)
    await up(h1, routed())
    await up(h1, PUBLISHED)
    assert.equal(await readVersion(), 'own')
  })
})
