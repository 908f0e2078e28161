// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { stringify } from 'yaml'
import { untilMatch } from '../../support/eventually.ts'
import { followFileChanges } from '../../support/file-changes.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh } from '../../support/lab/ssh.ts'

const HOME = '/srv/home/root'
const [MINE, COLLEAGUES] = ['/srv/me/shop', '/srv/ann/shop']

const shell = (script: string, ...volumes: string[]) => ({
  image: IMAGE,
  init: true,
  entrypoint: ['sh', '-c', script],
  tmpfs: ['/serfnode'],
  volumes,
})

const FILE = stringify({
  services: {
    app: shell('echo app >>/data/log; sleep infinity', './data:/data'),
    stopped: shell('sleep infinity', './data:/data'),
    job: {
      ...shell('echo begin >>/data/log; sleep 8; echo end >>/data/log', './data:/data'),
      'x-serfnode': { schedule: '0 0 29 2 *' },
    },
    other: shell(
      'sleep infinity',
      '/srv/file:/file',
      '/srv/pipe:/pipe',
      '/srv/abs:/abs',
      '/srv/tree:/tree',
      '/srv/tree/link:/link',
    ),
  },
})

describe('volume convert from a laptop', { skip: noLab() }, () => {
  let lab: Lab
  let [laptop, server] = [] as unknown as [LabHost, LabHost]

  const command = (line: string, folder = MINE) =>
    commandOn(laptop, line.split(' '), {
      HOME,
      TMPDIR: '/srv',
      DOCKER_HOST: `ssh://root@${server.address}`,
      COMPOSE_FILE: `${folder}/compose.yaml`,
    })
  const succeeds = async (line: string, folder?: string): Promise<string> => {
    const { code, stdout, stderr } = await command(line, folder)
    assert.equal(code, 0, stderr)
    return stdout
  }
  const refuses = async (line: string, reason: RegExp, folder?: string): Promise<void> => {
    const { code, stderr } = await command(line, folder)
    assert.match(stderr, reason)
    assert.notEqual(code, 0)
  }
  const readLog = () => server.docker('exec', 'shop-app-1', 'xargs', '-a', '/data/log')

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[laptop, server] = [lab.host('h1'), lab.host('h2')]
    const { key, knownHosts } = await openSsh(lab)
    const ssh = `${HOME}/.ssh`
    await laptop.exec([
      'sh',
      '-ec',
      `mkdir -m 700 ${ssh}; cp ${key} ${ssh}/id_ed25519; cp ${knownHosts} ${ssh}`,
    ])
    await server.exec([
      'sh',
      '-ec',
      'cd /srv; echo a >file; mkfifo pipe; mkdir abs tree; cp file abs; ln -s ../abs tree/link',
    ])
    for (const folder of [MINE, COLLEAGUES]) await laptop.write(`${folder}/compose.yaml`, FILE)
    await laptop.write(`${MINE}/data/log`, '')
    await succeeds('up')
  })
  after(() => lab?.close())

  test('refuses what is no plain folder, and asks before it stops anything', async () => {
    await refuses('volume convert /srv/file -y', /is a file/)
    await refuses('volume convert /srv/pipe -y', /is a socket, pipe or device/)
    await refuses('volume convert /srv/tree -y', /behind a symbolic link/)
    await server.exec(['sh', '-ec', 'rm /srv/tree/link; cp -r /srv/abs /srv/tree/link'])
    const engine = Number.parseInt(await server.docker('version', '-f', '{{.Server.Version}}'), 10)
    await refuses('volume convert /srv/tree', engine < 26 ? /needs Docker 26/ : /to confirm/)
    await refuses('volume convert ./data', /app, job, stopped.*to confirm/s)
  })

  test('refuses while a one-off container may write', async () => {
    await succeeds('compose run -d --name once stopped')
    await refuses('volume convert ./data -y', /the container once on h2 may write/)
    await server.docker('rm', '-f', 'once')
  })

  test('waits for a job, and lets nothing write until up has the volume', async () => {
    await succeeds('stop stopped')
    const job = command('jobs run job')
    await untilMatch(readLog, /begin/)
    const output = await succeeds('volume convert ./data -y')
    assert.equal((await job).code, 0)
    await refuses('start stopped', /waits for an up with [^;]*; [^;]*volume convert \.\/data$/m)
    await refuses('jobs run job', /waits for an up with the volume/)
    await laptop.write(
      `${MINE}/compose.yaml`,
      followFileChanges({ 'compose.yaml': FILE }, output)['compose.yaml']!,
    )
    await succeeds('up')
    await untilMatch(readLog, /^app begin end app$/)
  })

  test('takes an absolute folder and a name, also if the file was changed first', async () => {
    await laptop.exec([
      'sed',
      '-i',
      's,/srv/abs:,files:,; s,^volumes:,&\\n  files:,',
      `${MINE}/compose.yaml`,
    ])
    assert.doesNotMatch(await succeeds('volume convert /srv/abs files -y'), /replace the mount/)
    await succeeds('up')
    assert.equal(await server.docker('exec', 'shop-other-1', 'cat', '/abs/file'), 'a')
  })

  test("refuses a colleague's old file even after the last down, until it is cancelled", async () => {
    await succeeds('down')
    await refuses('up app', /now in the volume shop_data/, COLLEAGUES)
    await succeeds('volume convert ./data --cancel -y', COLLEAGUES)
    await refuses('up app', /lacks the current data/)
    await succeeds('up app', COLLEAGUES)
    await untilMatch(readLog, /^app begin end app$/)
  })

  test('leaves no node behind after down -v', async () => {
    await succeeds('down -v')
    assert.equal(await server.docker('ps', '-aq'), '')
  })
})
