// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { after, before, describe, test } from 'node:test'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn, commandOnTerminal, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  joinHosts,
  replicasOn,
  SHOP_FILE,
  serving,
  untilSettled,
  up,
} from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const HOME = '/srv/home/root'
const ENV = { HOME, TMPDIR: '/srv', COMPOSE_FILE: SHOP_FILE }
const FILE = { services: { web: serving('one') } }

/** The dashboard keeps a link only while a page watches it. */
const WATCH = `
const { origin, hash } = new URL(process.argv[1])
const post = (path, body, session) => fetch(origin + path, {
  method: 'POST',
  headers: { 'content-type': 'application/json', authorization: 'Bearer ' + session },
  body: JSON.stringify(body),
})
post('/session', { code: hash.slice('#code='.length) }).then(async (response) => {
  const { body } = await post('/news', {}, (await response.json()).session)
  for await (const chunk of body) process.stdout.write(chunk)
})`

const collect = ({ stdout, stderr }: ChildProcessWithoutNullStreams): (() => string) => {
  const chunks: Buffer[] = []
  for (const stream of [stdout, stderr]) stream.on('data', (chunk) => chunks.push(chunk))
  return () => Buffer.concat(chunks).toString()
}

describe('a laptop that remembers a cluster', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let laptop: LabHost

  const command = async (line: string, expectedCode = 0): Promise<string> => {
    const { code, stdout, stderr } = await commandOn(laptop, line.split(' '), ENV)
    assert.equal(code, expectedCode, stderr)
    return `${stderr}${stdout}`
  }
  const whilePaused = async (host: LabHost, work: () => Promise<void>): Promise<void> => {
    await host.docker('pause', 'serfnode-host')
    await work().finally(() => host.docker('unpause', 'serfnode-host'))
    await Promise.all([h1, h2].map((each) => untilSettled(each, 2)))
  }

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2, laptop] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    await installSshKey(laptop, await openSsh(lab))
    await laptop.exec(['sed', '-i', `/^${h2.address} /d`, `${HOME}/.ssh/known_hosts`])
    await laptop.write(`${HOME}/.ssh/config`, `Host first\nHostName ${h1.address}\n`)
    await laptop.write(SHOP_FILE, JSON.stringify({ ...FILE, 'x-serfnode': { cluster: 'shop' } }))
    await up(h1, FILE)
  })
  after(() => lab?.close())

  test('one address names the cluster, which records what an alias stands for', async () => {
    assert.match(await command('context add first --name shop'), /shop: h1\n.*context use shop/)
    assert.ok((await command('host ls --json -c shop')).includes(`"root@${h1.address}"`))
  })

  test("the file is refused on the laptop's engine, and replaces nothing on its cluster", async () => {
    const replicas = await replicasOn([h1])
    assert.match(await command('up', 2), /choose it with -c shop/)
    assert.equal(await laptop.docker('ps', '-aq'), '')
    assert.match(await command('-c shop up'), /^cluster shop, through h1\n/)
    assert.deepEqual(await replicasOn([h1]), replicas)
    await command('context use shop')
  })

  test('a host that joined by token is learned, and used only once its key is confirmed', async () => {
    await joinHosts(h1, [h2])
    await untilSettled(h1, 2)
    assert.match(await command('host ls'), /learned of h2.*\nwarning: this machine cannot use h2/)
    await whilePaused(h1, async () => {
      assert.match(await command('host ls', 1), /h1: .*paused.*\n +h2: .*host key is not known/)
      using terminal = await commandOnTerminal(laptop, ['host', 'ls'], ENV)
      await untilMatch(terminal.output, /continue connecting/)
      terminal.type('yes\n')
      assert.equal(await terminal.ended, 0, terminal.output())
    })
  })

  test('context add asks about the keys of the other hosts, or takes --accept-new', async () => {
    const forgetKey = () => laptop.exec(['ssh-keygen', '-R', h2.address])
    await forgetKey()
    assert.match(await command('context add first'), /h2: .*SHA256:.*--accept-new/)
    assert.doesNotMatch(await command('context add first --accept-new'), /warning/)
    await forgetKey()
    using terminal = await commandOnTerminal(laptop, ['context', 'add', 'first'], ENV)
    await untilMatch(terminal.output, /continue connecting/)
    terminal.type('yes\n')
    assert.equal(await terminal.ended, 0, terminal.output())
    assert.equal(await laptop.exec(['find', '/srv', '-maxdepth', '1', '-name', '*-ssh-*']), '')
  })

  test('the cluster is found after its secret was replaced, and by the command from the image', async () => {
    await command('keys replace-secret')
    const script = `eval "$(docker run --rm ${IMAGE} /alias)"; serfnode host ls -c shop`
    const table = await laptop.exec(['env', `HOME=${HOME}`, 'sh', '-c', `cd /srv; ${script}`])
    assert.match(table, /^h2 +up/m)
    assert.doesNotMatch(table, /serfnode\.ssh/)
  })

  test('a frozen engine is passed over, with a read-only memory and a passphrase', async (t) => {
    const [memory, key] = [`${HOME}/.config`, `${HOME}/.ssh/id_ed25519`]
    await command('context add first')
    await laptop.exec(['mount', '-o', 'bind,ro', memory, memory])
    t.after(() => laptop.exec(['umount', memory]))
    const engine = await h1.exec(['cat', '/run/docker.pid'])
    await h1.exec(['kill', '-STOP', engine])
    const label = command('host label h2 a=a').finally(() => h1.exec(['kill', '-CONT', engine]))
    assert.match(await label, /^cluster shop, through h2$/m)
    await laptop.exec(['ssh-keygen', '-p', '-f', key, '-P', '', '-N', 'sesame'])
    t.after(() => laptop.exec(['ssh-keygen', '-p', '-f', key, '-P', 'sesame', '-N', '']))
    using terminal = await commandOnTerminal(laptop, ['host', 'ls'], ENV)
    await untilMatch(terminal.output, /Enter passphrase/)
    terminal.type('sesame\n')
    assert.equal(await terminal.ended, 0, terminal.output())
    assert.doesNotMatch(terminal.output(), /passed over/)
  })

  test('when its host dies, a command fails, while the dashboard and the next command use another', async () => {
    const key = `${HOME}/.ssh/known_hosts`
    // Without the key of h2, both commands must begin on h1.
    await laptop.exec(['ssh-keygen', '-R', h2.address])
    const exec = await spawnCommand(laptop, ['exec', 'web', 'sh', '-c', 'echo in; sleep 999'], ENV)
    const open = await spawnCommand(laptop, ['open', '--no-browser'], ENV)
    const [execOutput, openOutput] = [collect(exec), collect(open)]
    await untilMatch(execOutput, /^in$/m)
    const [url = ''] = /^http\S+/m.exec(await untilMatch(openOutput, /^http\S+\n/m)) ?? []
    await laptop.exec(['sh', '-c', 'setsid -f node -e "$0" "$1" >/srv/news 2>&1', WATCH, url])
    await untilMatch(() => laptop.exec(['cat', '/srv/news']), /web/)
    await laptop.exec(['mv', `${key}.old`, key])
    await lab.kill('h1')
    assert.match(await command('host label h2 a=b'), /^cluster shop, through h2$/m)
    await untilEqual(() => exec.exitCode, 1)
    assert.match(execOutput(), /lost the connection to h1 of the cluster shop/)
    await untilMatch(openOutput, /cluster shop, now through h2/)
    await untilSettled(h2, 1)
    await command('host rm h1 --yes')
    await command('host ls')
    assert.match(await command('context ls'), /shop \* .*cluster of h2$/m)
  })
})
