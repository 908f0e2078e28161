// @test tier=slow needs=docker,sops,age

import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { parse } from 'yaml'
import { programPath } from '../../../scripts/setup/conda.ts'
import { snippet } from '../../support/docs.ts'
import { untilMatch } from '../../support/eventually.ts'
import { commandOn, commandOnTerminal, terminalOnHost } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { replicasOn, SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { shell } from '../../support/lab/static-site.ts'

const [SOPS, AGE] = [programPath('sops'), programPath('age')]
const PASSWORD = 'c0rrect$horse #1'
const GUIDE = [
  'deploy/files-and-secrets.md',
  'Take secrets from SOPS or a password manager',
] as const
const ENV = {
  HOME: '/srv/home/root',
  TMPDIR: '/srv',
  PATH: `${dirname(SOPS)}:${dirname(AGE)}:${process.env['PATH']}`,
  COMPOSE_FILE: SHOP_FILE,
}
const KEY = { SOPS_AGE_KEY_FILE: '/srv/age.key' }

const FILE = {
  ...parse(snippet(...GUIDE, 'yaml')),
  services: { web: { ...serving(`\${PASSWORD:?}`), secrets: ['password'] } },
  secrets: { password: { environment: 'PASSWORD' } },
}

describe('secrets from SOPS and age, deployed over ssh', { skip: noLab() }, () => {
  let lab: Lab
  let server: LabHost
  let laptop: LabHost

  const argv = (line: string) => ['--host', `ssh://root@${server.address}`, ...line.split(' ')]
  const command = async (line: string, env = {}, expectedCode = 0): Promise<string> => {
    const { code, stdout, stderr } = await commandOn(laptop, argv(line), { ...ENV, ...env })
    assert.equal(code, expectedCode, stderr)
    return `${stderr}${stdout}`
  }
  const readSecrets = () =>
    server.docker('exec', 'shop-web-1', 'sh', '-c', 'echo "$TEXT"; cat /run/secrets/password')

  before(async () => {
    lab = await openLab({ hosts: 2 })
    ;[server, laptop] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(laptop, await openSsh(lab))
    await laptop.write(SHOP_FILE, JSON.stringify(FILE))
    await laptop.write('/srv/shop/secrets.env', `PASSWORD='${PASSWORD}'\n`)
    await shell(
      laptop,
      `cd /srv/shop; ${AGE}-keygen -o /srv/age.key
      ${SOPS} encrypt -i --age "$(${AGE}-keygen -y /srv/age.key)" secrets.env`,
    )
  })
  after(() => lab?.close())

  test('without the key, up does not even start a node', async () => {
    assert.match(await command('up', {}, 2), /env_command: sops exited with \d+/)
    assert.equal(await server.docker('ps', '-aq'), '')
  })

  test('the decrypted value arrives as a variable and as a secret, and in no message', async () => {
    assert.doesNotMatch(await command('up', KEY), /horse/)
    assert.equal(await readSecrets(), `${PASSWORD}\n${PASSWORD}`)
  })

  test('a one-off container gets it too', async () => {
    const output = await command('compose run --rm --entrypoint printenv web TEXT', KEY)
    assert.ok(output.endsWith(`${PASSWORD}\n`), output)
  })

  test('looking at the project needs no key, even with a route that reads a secret', async () => {
    const replicas = await replicasOn([server])
    const ingress = { url: 'shop.test', basic_auth: 'users' }
    const guarded = {
      services: { web: { 'x-serfnode': { ingress } } },
      secrets: { users: { environment: 'USERS' } },
    }
    await laptop.write('/srv/shop/route.yaml', JSON.stringify(guarded))
    const plan = await command(`up --dry-run -f ${SHOP_FILE} -f /srv/shop/route.yaml`)
    assert.match(plan, /env_command was not run[\s\S]*would update web/)
    assert.doesNotMatch(plan, /has none now/)
    assert.match(await command('compose ps'), /shop-web-1/)
    assert.deepEqual(await replicasOn([server]), replicas)
  })

  test('age asks for its passphrase on the terminal', async () => {
    const file = { ...FILE, 'x-serfnode': { env_command: 'age -d secrets.age' } }
    await laptop.write(SHOP_FILE, JSON.stringify(file))
    await laptop.write('/srv/plain.env', 'PASSWORD=second-value\n')
    const encrypt = [AGE, '-p', '-o', '/srv/shop/secrets.age', '/srv/plain.env']
    using encrypting = await terminalOnHost(laptop, encrypt)
    for (const prompt of [/Enter passphrase/, /Confirm passphrase/]) {
      await untilMatch(encrypting.output, prompt)
      encrypting.type('open sesame\n')
    }
    assert.equal(await encrypting.ended, 0, encrypting.output())

    using terminal = await commandOnTerminal(laptop, argv('up'), ENV)
    await untilMatch(terminal.output, /Enter passphrase/)
    terminal.type('open sesame\n')
    assert.equal(await terminal.ended, 0, terminal.output())
    assert.equal(await readSecrets(), 'second-value\nsecond-value')
  })

  test('down needs no key', async () => {
    await command('down -v')
    assert.deepEqual(await replicasOn([server]), [])
  })
})
