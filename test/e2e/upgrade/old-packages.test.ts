// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { DAY_MS } from '../../../src/lib/time.ts'
import { PACKAGES_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import type { Finding } from '../../../src/operations/doctor/finding.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import { untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, serving, up } from '../../support/lab/shop.ts'
import { nodeImage, stageImage } from './steps.ts'

const CURRENT = 'sntest-old-packages-current'

describe("a host whose Debian packages are 40 days old, and that cannot reach Debian's archive", {
  skip: noLab(),
}, () => {
  let lab: Lab
  let h1: LabHost

  const stage = async (days: number): Promise<string> => {
    const date = new Date(Date.now() - days * DAY_MS).toISOString()
    await stageImage(h1, CURRENT, `LABEL ${PACKAGES_LABEL}=${date}`)
    return h1.docker('inspect', '-f', '{{.Id}}', STAGED_IMAGE)
  }
  const judge = async (name: Finding['check']): Promise<string> => {
    const { findings } = JSON.parse((await commandOn(h1, ['doctor', '--json'])).stdout)
    const { status, detail, fix = '' } = findings.find(({ check }: Finding) => check === name)
    return `${status}: ${detail}; ${fix}`
  }
  const proxyImages = () =>
    h1.exec([
      'sh',
      '-c',
      'docker ps -qf name=serfnode-ingress-proxy | xargs docker inspect -f {{.Image}}',
    ])

  before(async () => {
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    h1 = lab.host('h1')
    await h1.docker('tag', IMAGE, CURRENT)
    await h1.docker('tag', await stage(40), 'serfnode')
    const web = { ...serving('web'), image: BASE, 'x-serfnode': { ingress: 'shop.test' } }
    await up(h1, { services: { web } })
  })
  after(() => lab?.close())

  test('gets a warning from doctor, as for a reboot that its system wants', async () => {
    assert.match(await judge('packages'), /^warning: .*40 days old in its node and HTTPS proxy/)
    assert.match(await judge('reboot'), /^ok/)
    await h1.write('/run/reboot-required', '')
    assert.match(await judge('reboot'), /^warning: .*serfnode host reboot h1$/)
  })

  test('is not reported as upgraded while no newer packages can be had', async () => {
    const image = await nodeImage(h1)
    await stage(50)
    const env = { TMPDIR: '/srv', npm_config_offline: 'true' }
    const { code, stdout, stderr } = await commandOn(h1, ['upgrade'], env)
    assert.match(stdout, /^h1: \S+, new image, Debian's current packages\n$/)
    assert.match(stderr, /error: build the image serfnode/)
    assert.deepEqual([code, await nodeImage(h1)], [1, image])
  })

  test('gets newer ones for its node and its proxy from a plain upgrade', async () => {
    const image = await stage(0)
    await run(h1, 'upgrade')
    assert.equal(await nodeImage(h1), image)
    await untilEqual(proxyImages, image)
  })

  test("gets them for its router by doctor's advice", async () => {
    assert.match(await judge('packages'), /are 40 days old in its router; .*upgrade --routers h1$/)
    await run(h1, 'upgrade', '--routers', 'h1')
    assert.match(await judge('packages'), /^ok/)
  })
})
