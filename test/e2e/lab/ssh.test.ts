// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { SSH } from '../../../scripts/setup/ssh.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'

describe('ssh on the hosts of a lab', { skip: noLab() }, () => {
  let lab: Lab
  let access: SshAccess
  const accounts = [{ name: 'ops', password: 'a pass word' }]

  before(async () => {
    lab = await openLab({ hosts: 2, images: [] })
    access = await openSsh(lab, accounts)
  })
  after(() => lab?.close())

  /** Logs in from the first host to the second. */
  const login = (user: string, ...options: string[]) => {
    const known = ['-o', `UserKnownHostsFile=${access.knownHosts}`, '-o', 'BatchMode=yes']
    const to = `${user}@${lab.host('h2').address}`
    const line = [
      '-F',
      'none',
      ...known,
      ...options,
      to,
      'whoami; pwd; hostname; docker ps -q && echo ok',
    ]
    return lab.host('h1').tryExec([join(SSH, 'usr/bin/ssh'), ...line])
  }

  test('accepts the key for root, whose home is private to the host', async () => {
    const { stdout, stderr } = await login('root', '-i', access.key)
    assert.equal(stdout, 'root\n/srv/home/root\nh2\nok\n', stderr)
  })

  test('accepts the key for other accounts, which may not use Docker', async () => {
    const { stdout, stderr } = await login('ops', '-i', access.key)
    assert.equal(stdout, 'ops\n/srv/home/ops\nh2\n')
    assert.match(stderr, /permission denied/i)
  })

  test('refuses a login without the key', async () => {
    const { code, stderr } = await login('root', '-o', 'IdentityFile=none')
    assert.equal(code, 255)
    assert.match(stderr, /Permission denied/)
  })

  test('works again after a reboot', async () => {
    await lab.kill('h2')
    await lab.boot('h2')
    await startSshd(lab.host('h2'), access, accounts)
    assert.match((await login('root', '-i', access.key)).stdout, /^root\n/)
  })
})
