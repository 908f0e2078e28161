// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { SSH } from '../../../scripts/setup/ssh.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh, type SshAccess, startSshd } from '../../support/lab/ssh.ts'

describe('a lab whose hosts one logs in to', { skip: noLab() }, () => {
  let lab: Lab
  let access: SshAccess
  const accounts = [{ name: 'ops', password: 'a pass word' }]

  before(async () => {
    lab = await openLab({ hosts: 2, images: [] })
    access = await openSsh(lab, accounts)
  })
  after(() => lab?.close())

  /** From the first host to the second. */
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

  test('takes the key for root, who is at home there alone', async () => {
    const { stdout, stderr } = await login('root', '-i', access.key)
    assert.equal(stdout, 'root\n/srv/home/root\nh2\nok\n', stderr)
  })

  test('takes it for other accounts, which may not use Docker', async () => {
    const { stdout, stderr } = await login('ops', '-i', access.key)
    assert.equal(stdout, 'ops\n/srv/home/ops\nh2\n')
    assert.match(stderr, /permission denied/i)
  })

  test('lets nobody in without it', async () => {
    const { code, stderr } = await login('root', '-o', 'IdentityFile=none')
    assert.equal(code, 255)
    assert.match(stderr, /Permission denied/)
  })

  test('can be logged in to after a host was off', async () => {
    await lab.kill('h2')
    await lab.boot('h2')
    await startSshd(lab.host('h2'), access, accounts)
    assert.match((await login('root', '-i', access.key)).stdout, /^root\n/)
  })
})
