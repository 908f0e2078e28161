// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { commandOn } from '../../support/lab/command.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { startTlsEngine } from '../../support/lab/tls-engine.ts'

const HOME = '/srv/home'
const MACHINE = `${HOME}/.docker/machine/machines/old`

describe('a remote engine that requires a client certificate', { skip: noLab() }, () => {
  let lab: Lab
  let remote: string

  before(async () => {
    lab = await openLab({ hosts: 2, images: [] })
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    remote = await startTlsEngine(h2, h1, MACHINE)
    const config = { Driver: { IPAddress: h2.address }, DriverName: 'generic' }
    await h1.write(`${MACHINE}/config.json`, JSON.stringify(config))
  })
  after(() => lab?.close())

  const ps = async (flags: string[], env: Record<string, string> = {}) => {
    const { code, stderr } = await commandOn(lab.host('h1'), [...flags, 'ps'], { HOME, ...env })
    return `${code} ${stderr}`
  }

  test('is reached with certificates from the environment, a context or docker-machine', async () => {
    const tls = { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: MACHINE }
    const files = ['ca', 'cert', 'key'].map((name) => `${name}=${MACHINE}/${name}.pem`)
    const create = [
      'docker',
      'context',
      'create',
      'new',
      '--docker',
      `host=${remote},${files.join(',')}`,
    ]
    await lab.host('h1').exec(['env', `HOME=${HOME}`, ...create])
    const attempts = [
      ps(['--host', remote], tls),
      ps([], { ...tls, DOCKER_HOST: remote }),
      ps(['--context', 'new']),
      ps(['--context', 'old']),
    ]
    for (const attempt of attempts) assert.match(await attempt, /^0 no node/i)
    const { stdout } = await commandOn(lab.host('h1'), ['hosts', '--json'], { HOME })
    assert.deepEqual(
      JSON.parse(stdout).map(({ name, address, tls }: Record<string, unknown>) => [
        name,
        address,
        tls,
      ]),
      [
        ['default', 'unix:///var/run/docker.sock', false],
        ['new', remote, true],
        ['old', remote, true],
      ],
    )
  })

  test('builds with BuildKit', async () => {
    const h1 = lab.host('h1')
    await h1.write('/srv/built/Dockerfile', 'FROM scratch\nCOPY --chmod=700 . /\n')
    const env = { HOME, DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: MACHINE }
    const argv = ['--host', remote, 'build', '/srv/built', '-t', 'built']
    const { code, stdout, stderr } = await commandOn(h1, argv, env)
    assert.deepEqual([code, stdout], [0, 'built\n'], stderr)
  })

  test('is not reached without certificates, and not trusted under another CA', async () => {
    assert.match(await ps(['--host', remote]), /^1 .*HTTP request to an HTTPS server/)
    const h1 = lab.host('h1')
    const createOtherCa =
      'mkdir -p /srv/other; openssl req -x509 -newkey rsa:2048 -nodes -keyout /dev/null -out /srv/other/ca.pem -subj /CN=x'
    await h1.exec(['sh', '-ec', createOtherCa])
    const env = { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: '/srv/other' }
    assert.match(await ps(['--host', remote], env), /^1 .*no TLS with tcp:.*\n.*DOCKER_CERT_PATH/)
    await h1.exec(['cp', `${MACHINE}/ca.pem`, '/srv/other/ca.pem'])
    assert.match(
      await ps(['--host', remote], env),
      /^1 .*no TLS with tcp:\S+ .*certificate.*\n.*DOCKER_CERT_PATH/,
    )
  })
})
