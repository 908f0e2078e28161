// @test tier=proof needs=compose

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { parse, stringify } from 'yaml'
import { eventually } from '../../support/eventually.ts'
import { followFileChanges } from '../../support/file-changes.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, runForMessages, SHOP_FILE, untilSettled } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { buildNginx, NGINX, shell, writeSite } from '../../support/lab/static-site.ts'
import { realCompose } from '../../support/real-compose.ts'

const PAGES = 2_000
const FILE = `services:
  web:
    image: ${NGINX}
    ports: ["8080:80"]
    volumes:
      - ./nginx.conf:/etc/nginx/nginx.conf:ro
      - ./static:/www:ro
      - ./data:/data
`

const fetchAll = (host: LabHost): Promise<string> =>
  shell(
    host,
    `curl -sSf --fail-early --noproxy '*' -m 10 'localhost:8080/{link.txt,private,data/row}' 'localhost:8080/[1-${PAGES}].txt'`,
  )

describe('a Compose app with a mounted nginx.conf, static files and a data folder', {
  skip: noLab(),
}, () => {
  let lab: Lab
  let h1: LabHost
  let content: string
  const addRow = (text: string) =>
    h1.docker('exec', 'shop-web-1', 'sh', '-c', `echo ${text} >>/data/row`)
  const deploy = async (text: string): Promise<string> => {
    await h1.write(SHOP_FILE, text)
    return runForMessages(h1, 'up', '-f', SHOP_FILE)
  }

  before(async () => {
    await buildNginx()
    lab = await openLab({ hosts: 3, images: [IMAGE, NGINX] })
    h1 = lab.host('h1')
    await installSshKey(h1, await openSsh(lab))
    await writeSite(h1, '/srv/shop', PAGES)
    await h1.write(SHOP_FILE, FILE)
    await shell(h1, `cd /srv/shop; ${await realCompose()} up -d`)
    await addRow('under Compose')
    content = await eventually(() => fetchAll(h1))
    assert.match(content, /^page 1\nkey\nseed\nunder Compose\n.*page 2000$/s)
  })
  after(() => lab?.close())

  test('is taken over', async () => {
    await run(h1, 'up', '-f', SHOP_FILE, '--take-over')
    assert.equal(await fetchAll(h1), content)
  })

  test('needs no single host after the printed advice', async () => {
    const added = await runForMessages(h1, 'host', 'add', lab.host('h2').address)
    const [, command = ''] =
      /web needs h1.*serfnode (volume convert \S+)/s.exec(added) ?? assert.fail(added)
    await run(h1, 'host', 'add', lab.host('h3').address)
    const changes = await run(h1, ...command.split(' '), '-f', SHOP_FILE, '--yes')
    const converted = followFileChanges({ 'compose.yaml': FILE }, changes)['compose.yaml']!
    const said = await deploy(converted)
    const [, standby = ''] = /write standby: (\{.*\})/.exec(said) ?? assert.fail(said)
    const file = parse(converted)
    const settings = file.volumes.data['x-serfnode']
    settings.standby = parse(standby)
    // The shortest wait that is allowed.
    settings.standby.failover.after = '2m'
    await deploy(stringify(file))
    await run(h1, 'volume', 'copy', 'web')
    await untilSettled(h1, 3)
    assert.match(await run(h1, 'what-if'), /^no running service would stop/)
  })

  test('serves the same content after its first host has died', async () => {
    await lab.kill('h1')
    for (const name of ['h2', 'h3']) {
      const served = await eventually(() => fetchAll(lab.host(name)), {
        within: 360_000,
        every: 2_000,
      })
      assert.equal(served, content)
    }
  })
})
