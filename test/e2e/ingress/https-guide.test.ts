// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { normalizeOutput, snippet } from '../../support/docs.ts'
import { untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { PROXY_CONTAINER } from '../../support/ingress.ts'
import { followGuide } from '../../support/lab/follow-guide.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, serving } from '../../support/lab/shop.ts'

const PAGE = 'deploy/https.md'
const FIRST_STEPS = 'Try it on one machine'

describe('the guide to HTTPS', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const file = snippet(PAGE, FIRST_STEPS, 'yaml')

  const assertShown = (output: string, heading: string): void =>
    assert.ok(
      normalizeOutput(output).includes(normalizeOutput(snippet(PAGE, heading, 'text'))),
      output,
    )
  const follow = async (heading: string): Promise<string> => {
    const output = await followGuide(host, snippet(PAGE, heading, 'sh'), [])
    assertShown(output, heading)
    return output
  }

  before(async () => {
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    host = lab.host('h1')
    const command = JSON.stringify(serving('').entrypoint).replaceAll('$$', '$')
    await host.write(
      '/srv/web/Dockerfile',
      `FROM ${BASE}\nEXPOSE 80\nENV TEXT=welcome\nCMD ${command}\n`,
    )
    await host.docker('build', '-t', 'nginx', '/srv/web')
    await host.write(SHOP_FILE, file)
  })
  after(() => lab?.close())

  test('gives a site that answers as soon as up has printed its URL', async () => {
    assert.match(await follow(FIRST_STEPS), /^welcome /m)
    await follow('See what is served')
    assertShown(await run(host, 'ps'), 'See what is served')
    const [{ ingress }] = JSON.parse(await run(host, 'ps', '--json'))
    assert.deepEqual(ingress.urls[0].hosts, ['h1'])
    await run(host, 'logs', 'serfnode-ingress')
  })

  test('is right that a failed order is a warning of up, and an alert', async () => {
    await run(host, 'host', 'set', 'acme_directory=https://127.0.0.1:14000/nobody')
    await host.write(SHOP_FILE, file.replace('shop.localhost', 'other.localhost'))
    const output = await followGuide(host, 'serfnode up 2>&1', [])
    assert.match(output, /warning: other\.localhost: .*cannot reach the authority.*next attempt/)
    assert.match(output, /other\.localhost {2}\(not served; no certificate yet\)/)
    assert.match(await run(host, 'alerts'), /other\.localhost could not be issued/)
  })

  test('is right that up fails while a proxy does not work', async () => {
    await host.docker('pause', PROXY_CONTAINER)
    await untilMatch(() => run(host, 'alerts'), /the proxy on h1 has failed/)
    await assert.rejects(
      run(host, 'up', '-f', SHOP_FILE, '--wait-timeout', '15'),
      /not in effect.*paused/s,
    )
    await host.docker('unpause', PROXY_CONTAINER)
    await run(host, 'up', '-f', SHOP_FILE)
  })
})
