// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn, commandOnTerminal } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { snapshotHost } from '../../support/lab/host-snapshot.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { installSshKey, openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'
import { wipeHost } from '../../support/lab/wipe.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv', COMPOSE_FILE: SHOP_FILE }

const only = (constraint: string) => ({ deploy: { placement: { constraints: [constraint] } } })
const services = {
  web: {
    ...serving('web'),
    ports: ['8080:80'],
    volumes: ['./static:/static:ro'],
    depends_on: ['db'],
  },
  db: { ...serving('db'), volumes: ['data:/data', '/anonymous'] },
  cache: { ...serving('cache'), volumes: ['cache:/data'], ...only('node.labels.disk == ssd') },
  files: { ...serving('files'), volumes: ['./uploads:/data'], ...only('node.hostname == h3') },
}
const volumes = { data: { 'x-serfnode': { standby: '1h' } }, cache: {} }

/** The engine runs nothing in a container that is paused for a standby copy. Only that is waited out. */
const execInDb = async (host: LabHost, script: string): Promise<string> => {
  const { code, stdout, stderr } = await eventually(async () => {
    const result = await host.tryExec(['docker', 'exec', 'shop-db-1', 'sh', '-ec', script])
    assert.doesNotMatch(result.stderr, /is paused/)
    return result
  })
  assert.equal(code, 0, stderr)
  return stdout.trim()
}

describe('a dead server is replaced, and then all are uninstalled', { skip: noLab() }, () => {
  let lab: Lab
  let ssh: SshAccess
  let h1: LabHost
  let h2: LabHost
  let h3: LabHost
  let laptop: LabHost
  const bare = new Map<LabHost, string>()

  const serfnode = async (line: string, expected = 0): Promise<string> => {
    const { code, stdout, stderr } = await commandOn(laptop, line.split(' '), ENV)
    assert.equal(code, expected, `serfnode ${line}: ${stderr}`)
    return stdout + stderr
  }
  const inDb = async (script: string): Promise<string> => {
    for (const host of [h1, h2, h3])
      if (await host.docker('ps', '-qf', 'name=^/shop-db-1')) return execInDb(host, script)
    assert.fail('the database runs nowhere')
  }
  /** The host is as it was before, except for the volumes that the command lists. */
  const uninstall = async (host: LabHost): Promise<string> => {
    const said = await serfnode(`leave ${host.name} --yes`)
    const listed = [...said.matchAll(/^ {2}volume (\S+):/gm)].map(([, name]) => name)
    assert.deepEqual(
      (await snapshotHost(host)).split('\n').sort(),
      [...bare.get(host)!.split('\n'), ...listed].sort(),
    )
    assert.doesNotMatch(said, /warning/)
    return said
  }

  before(async () => {
    lab = await openLab({ hosts: 4, images: [IMAGE] })
    ;[h1, h2, h3, laptop] = [lab.host('h1'), lab.host('h2'), lab.host('h3'), lab.host('h4')]
    ssh = await openSsh(lab)
    await installSshKey(laptop, ssh)
    for (const host of [h1, h2, h3]) bare.set(host, await snapshotHost(host))
    await laptop.write(SHOP_FILE, JSON.stringify({ services, volumes }))
    for (const path of ['static/page', 'uploads/logo'])
      await laptop.write(`/srv/shop/${path}`, 'seed')
    await serfnode(`host add --new shop ${h1.address} ${h2.address} ${h3.address}`)
    await serfnode('context use shop')
    await serfnode('host label h1 disk=ssd')
    await serfnode(`-H ssh://root@${h1.address} up`)
    await eventually(() => inDb('echo copied | tee /data/rows /anonymous/rows'))
    await eventually(() => serfnode('volume copy db'))
  })
  after(() => lab?.close())

  test('host rm shows the plan, and refuses a replacement that still has the data', async () => {
    await h1.exec(['sh', '-c', 'docker ps -q | xargs docker update --restart no || true'])
    await lab.kill('h1')
    await untilMatch(() => serfnode('ps'), /serfnode host rm h1$/m)
    const plan = await serfnode('host rm h1 --dry-run')
    assert.match(plan, /shop\/db will start on h[23] with the copy of .* old/)
    assert.match(plan, /shop\/cache cannot run on any other host/)
    await lab.boot('h1')
    await startSshd(h1, ssh)
    assert.match(await serfnode(`host rm h1 --replace ${h1.address} --yes`, 1), /no new machine/)
  })

  test('after one question, a reinstalled server with the same name and address takes its place', async () => {
    await wipeHost(h1)
    await h1.docker('network', 'prune', '-f')
    const terminal = await commandOnTerminal(
      laptop,
      ['host', 'rm', 'h1', '--replace', h1.address],
      ENV,
    )
    await untilMatch(terminal.output, /Continue\?/)
    terminal.type('y\n')
    assert.equal(await terminal.ended, 1, terminal.output())
    assert.match(terminal.output(), /h1 is removed, but these do not run: shop\/cache\.1\s/)
    assert.doesNotMatch(terminal.output(), /still missing/)
    assert.equal(await inDb('cat /data/rows'), 'copied')
    await serfnode('volume forget shop_cache --yes')
    await untilMatch(() => h1.docker('ps', '-qf', 'name=^/shop-cache-1'), /./)
    assert.match(await serfnode('ps'), /standby copy on h\d, \S+.* old/)
    assert.equal(JSON.parse(await serfnode('host ls --json')).length, 3)
  })

  test('the hosts leave one after another, and only listed data stays', async () => {
    if (!(await h2.docker('ps', '-qf', 'name=^/shop-db-1'))) await serfnode('move db h2')
    await eventually(() => inDb('echo latest | tee /data/rows /anonymous/rows'))
    await h3.docker('exec', 'shop-files-1', 'sh', '-c', 'echo uploaded >/data/logo')
    await serfnode('compose run -d --no-deps files')
    assert.match(await serfnode('leave', 2), /name the host/)
    assert.match(await uninstall(h2), /shop\/db will move.*h2 has left, and is no longer listed/s)
    assert.match(await uninstall(h1), /shop\/cache will stop.*stays listed.* shop_cache/s)
    assert.match(await serfnode('leave h3', 2), /last host.*shop\/db.* will stop/)
    const said = await uninstall(h3)
    assert.match(said, /volume shop_data: the data of shop\/db/)
    assert.match(said, /folder \/srv\/serfnode\/shop: the data of shop\/files/)
    assert.doesNotMatch(await serfnode('context ls'), /shop/)
  })

  test('a new cluster on the last machine finds the data', async () => {
    await h2.docker('volume', 'create', '--label', 'com.docker.compose.project=shop', 'shop_data')
    await serfnode(`host add --new shop ${h2.address} ${h3.address}`)
    const refusal = await serfnode('-c shop up db files', 2)
    assert.match(refusal, /shop_data is on h2 and h3, so a service could start on outdated data/)
    await serfnode(`${/h3: (-H \S+)/.exec(refusal)?.[1]} up db files`)
    await serfnode('-c shop up db files')
    assert.equal(await inDb('cat /data/rows /anonymous/rows'), 'latest\nlatest')
    assert.equal(await h3.docker('exec', 'shop-files-1', 'cat', '/data/logo'), 'uploaded')
  })
})
