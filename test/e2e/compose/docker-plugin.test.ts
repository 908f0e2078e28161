// @test tier=slow needs=docker,compose

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { startTlsEngine } from '../../support/lab/tls-engine.ts'
import { realCompose } from '../../support/real-compose.ts'

const CONFIG = '/srv/docker'
const DOCKER = `env -u DOCKER_HOST COMPOSE_FILE=${SHOP_FILE} docker --config ${CONFIG}`
/** Takes three seconds to stop, in which a second signal would kill it. */
const SLOW_STOP = '$$| = 1; $$SIG{TERM} = sub { sleep 3; exit 0 }; print "waiting\\n"; sleep'

describe('Serfnode as a plugin of the docker command', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  const tryDocker = (line: string) => h1.tryExec(['sh', '-c', `${DOCKER} ${line}`])
  const docker = (line: string) => h1.exec(['sh', '-c', `${DOCKER} ${line}`])

  before(async () => {
    lab = await openLab({ hosts: 1 })
    h1 = lab.host('h1')
    const web = { ...serving(''), expose: [], entrypoint: ['perl', '-e', SLOW_STOP] }
    await h1.write(SHOP_FILE, JSON.stringify({ services: { web } }))
    await h1.exec(['mkdir', '-p', `${CONFIG}/cli-plugins`])
    await h1.exec(['ln', '-s', await realCompose(), `${CONFIG}/cli-plugins/docker-compose`])
  })
  after(() => lab?.close())

  test('is docker serfnode, and docker compose only on request', async () => {
    await assert.rejects(h1.serfnode('plugin', 'install'), /a command in a container cannot/)
    await commandOn(h1, ['plugin', 'install'], { DOCKER_CONFIG: CONFIG })
    assert.doesNotMatch(await docker('compose version'), /Serfnode/)
    await docker('serfnode plugin install --compose')
    assert.match(await docker('compose version'), /Serfnode/)
    assert.match(await docker('help compose up'), /^Usage: serfnode compose up/)
    assert.doesNotMatch(await docker('--help'), /Invalid Plugins/)
    assert.match(
      await h1.exec([`${CONFIG}/cli-plugins/original-docker-compose`, 'version']),
      /^Docker Compose version \S+$/,
    )
  })

  for (const [target, kill] of Object.entries({
    'the docker command': '-TERM ',
    'its process group': '-INT -',
  })) {
    test(`stops an attached up gracefully at a signal to ${target}`, async () => {
      await h1.write('/srv/log', '')
      const ended = h1.tryExec(
        ['setsid', '-w', 'sh', '-c', `echo $$ >/srv/pid; exec ${DOCKER} compose up >/srv/log`],
        { timeoutMs: 120_000 },
      )
      await untilMatch(() => h1.exec(['cat', '/srv/log']), /waiting/)
      await h1.exec(['sh', '-c', `kill ${kill}$(cat /srv/pid)`])
      await untilMatch(() => h1.exec(['cat', '/srv/log']), /exited with code/)
      assert.match((await ended).stderr, /stopping the services/)
      assert.equal(await docker("compose ps -a --format '{{.State}} {{.ExitCode}}'"), 'exited 0')
    })
  }

  test('passes on exit codes and the output of a container', async () => {
    await docker('compose start')
    const { code, stderr } = await tryDocker(
      "compose --progress json exec -T web sh -c 'echo raw >&2; exit 7'",
    )
    assert.equal(code, 7)
    assert.match(stderr, /^raw\n/)
    assert.equal((await tryDocker('serfnode ps --bogus')).code, 2)
  })

  test("uses the engine that Docker's flags name", async () => {
    const address = await startTlsEngine(h1, h1, '/srv/certs')
    const [ca, cert, key] = ['ca', 'cert', 'key'].map((name) => `/srv/certs/${name}.pem`)
    const client = `-H ${address} --tlscert ${cert} --tlskey=${key}`
    await docker(`context create other --docker host=${address},ca=${ca},cert=${cert},key=${key}`)
    assert.equal(await docker('-D -l error compose ls -q'), 'shop')
    assert.equal(await docker('--context other compose ls -q'), '')
    assert.equal(await docker(`${client} --tlsverify --tlscacert ${ca} serfnode compose ls -q`), '')
    assert.equal(await docker(`${client} --tlsverify=false --tlscacert ${cert} compose ls -q`), '')
    assert.match(
      (await tryDocker(`${client} --tlsverify --tlscacert ${cert} compose ls -q`)).stderr,
      /certificate/,
    )
  })

  test('prints the progress events of Compose', async () => {
    const app = { ...serving('app'), volumes: ['data:/data'] }
    await h1.write('/srv/app.yaml', JSON.stringify({ services: { app }, volumes: { data: {} } }))
    const readEvents = async (tool: string, project: string, line: string) => {
      const text = await h1.exec([
        'sh',
        '-c',
        `cd /srv; ${tool} --progress json -f /srv/app.yaml -p ${project} ${line} 2>&1`,
      ])
      const lines = new Set(text.replaceAll(project, 'NAME').split('\n'))
      return [...lines].filter((each) => JSON.parse(each).id).sort()
    }
    for (const line of ['up -d', 'up -d --force-recreate', 'restart', 'stop', 'start', 'down -v']) {
      const [ours, real] = await Promise.all([
        readEvents(`${DOCKER} compose`, 'ours', line),
        readEvents(await realCompose(), 'real', line),
      ])
      assert.deepEqual(ours, real, line)
    }
  })

  test('gives docker compose back', async () => {
    await docker('serfnode plugin rm')
    assert.doesNotMatch(await docker('compose version'), /Serfnode/)
    assert.equal(await h1.exec(['ls', `${CONFIG}/cli-plugins`]), 'docker-compose')
  })
})
