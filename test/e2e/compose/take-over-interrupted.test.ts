// @test tier=slow needs=docker,compose

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { openShopShell, type ShopShell } from '../../support/lab/both-tools.ts'
import { commandOn, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, joinHosts, run, SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { installSshKey, openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }
const NEVER_READY = { healthcheck: { test: 'false', start_period: '1h' } }
const placedOn = (host: string) => ({
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})

const shop = ({ web = {}, api = {} } = {}) =>
  JSON.stringify({
    services: {
      api: { ...serving('api'), restart: 'always', scale: 2, volumes: ['/data'], ...api },
      web: { ...serving('web'), ports: ['8080:80'], depends_on: ['api'], ...web },
      tool: { ...serving('tool'), profiles: ['tools'], volumes: ['/data'] },
    },
  })

describe('a take-over through ssh, on one of two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let access: SshAccess
  let shell: ShopShell
  const overSsh = (...argv: string[]) => [
    '--host',
    `ssh://root@${h1.address}`,
    ...argv,
    '-f',
    SHOP_FILE,
  ]
  const listCompose = (format = '{{.Id}} {{.Name}} {{.State.Status}}') =>
    shell.run(
      `docker inspect -f '${format}' $(docker ps -aqf label=com.docker.compose.config-hash)`,
    )
  const assertServes = async () => {
    await untilMatch(() => fetchShop(h1, '/api'), /^api /)
    const files = await shell.run('for n in 1 2; do docker exec shop-api-$n ls /data; done')
    assert.equal(files, 'api-1\napi-2')
  }
  /** Signals a take-over whose `web` does not get ready, once the replicas of `api` run. */
  const interrupt = async (command: string[], signal: NodeJS.Signals): Promise<string> => {
    await h2.write(SHOP_FILE, shop({ web: NEVER_READY }))
    const child = await spawnCommand(h2, overSsh(...command, '--take-over'), ENV)
    let output = ''
    child.stderr.on('data', (text) => {
      output += text
    })
    const ended = once(child, 'exit')
    await eventually(() => assert.match(output, /api: ready/))
    await signalCommand(child, signal)
    return `${(await ended)[0]} ${output}`
  }

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    shell = await openShopShell(h1)
    access = await openSsh(lab)
    await installSshKey(h2, access)
    await h1.write(SHOP_FILE, shop())
    await h1.write('/srv/other/compose.yaml', JSON.stringify({ services: { app: serving('app') } }))
    await shell.run(`
      serfnode up -f ../other/compose.yaml
      docker compose --profile tools up -d
      for name in api-1 api-2 tool-1; do docker exec shop-$name touch /data/$name; done
      docker compose stop tool`)
    await joinHosts(h1, [h2])
  })
  after(() => lab?.close())

  test('stops nothing if the file places a replica away from its volume', async () => {
    const started = await listCompose('{{.State.StartedAt}}')
    await h2.write(SHOP_FILE, shop({ api: placedOn('h2') }))
    const { code, stderr } = await commandOn(h2, overSsh('up', '--take-over'), ENV)
    assert.match(`${code} ${stderr}`, /^1 .*api would not run/s)
    assert.equal(await listCompose('{{.State.StartedAt}}'), started)
  })

  test('is undone by Ctrl-C, also when attached', async () => {
    const containers = await listCompose()
    assert.match(await interrupt(['compose', 'up'], 'SIGINT'), /^130 .*has shop as before/s)
    assert.equal(await listCompose(), containers)
    await assertServes()
  })

  test('leaves no second writer when it is killed and the host reboots', async () => {
    await interrupt(['up'], 'SIGKILL')
    await lab.stop('h1')
    await lab.boot('h1')
    await startSshd(h1, access)
    const states = await listCompose('{{.State.Status}} {{.HostConfig.RestartPolicy.Name}}')
    assert.doesNotMatch(states, /running|always/)
  })

  test('is finished by the same command after a prune, and then spans the hosts', async () => {
    await h1.docker('system', 'prune', '-f', '--volumes')
    await h2.write(SHOP_FILE, shop({ web: placedOn('h2') }))
    await run(h2, ...overSsh('up', '--take-over'))
    await untilMatch(() => h2.docker('ps'), /shop-web-1/)
    await assertServes()
    assert.doesNotMatch(await h1.docker('ps', '-a'), /take-over/)
  })

  test('has kept the volume of a stopped service for its first start', async () => {
    await run(h2, ...overSsh('up', 'tool'))
    assert.equal(await h1.docker('exec', 'shop-tool-1', 'ls', '/data'), 'tool-1')
  })
})
