// @test tier=slow needs=docker,ansible

import assert from 'node:assert/strict'
import { chmod, mkdir, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { localRegistryLogins } from '../../../src/connect/engine/connect.ts'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { serfnode as harness } from '../../cli/harness.ts'
import { ansibleImage } from '../../support/ansible/images.ts'
import { testCluster, untilState } from '../../support/cluster.ts'
import { docker, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { readChildStatus, readLog, untilChild, untilLogged } from '../../support/node.ts'

const PASSWORD = 'open sesame'
/** PASSWORD as hashed by `htpasswd -B`. */
const HTPASSWD = 'ann:$2b$04$Jvjx/VdtLicTOZiDHRjO7eGaqKnoc7x5mWOS1wtrf8/pykihjPWIS'
const CONFIG = `
version: 0.1
storage: { filesystem: { rootdirectory: /tmp/registry } }
http: { addr: ":5000" }
auth: { htpasswd: { realm: test, path: /htpasswd } }
`
const SERVE =
  'echo "$0" >/htpasswd; echo "$1" >/registry.yml; exec docker-registry serve /registry.yml'

const WRONG = 'hunter2'
const encodeLogin = (password: string): string => Buffer.from(`ann:${password}`).toString('base64')
const SECRET = new RegExp(`${WRONG}|${encodeLogin(WRONG)}`)

describe('a private image', () => {
  const cluster = testCluster('private')
  const clusterFlags = ['--cluster', cluster.cluster, '--label', `${TEST_LABEL}=${cluster.cluster}`]
  const built = `${cluster.cluster}-built`
  let registry = ''
  let node = ''
  let app = ''

  /** Creates a folder with a config.json, for `docker --config`. */
  const configFolder = async (name: string, config: object): Promise<string> => {
    await mkdir(join(cluster.folder, name), { recursive: true })
    await writeFile(join(cluster.folder, name, 'config.json'), JSON.stringify(config))
    return join(cluster.folder, name)
  }
  const withPassword = (name: string, password: string) =>
    configFolder(name, { auths: { [registry]: { auth: encodeLogin(password) } } })

  /** Runs the CLI with the logins stored in `folder`. */
  const serfnode = (folder: string, ...argv: string[]) => {
    const logins = localRegistryLogins({ DOCKER_CONFIG: folder })
    const engine = connectDocker({ socketPath: '/var/run/docker.sock', logins })
    return harness(argv, { docker: async () => engine })
  }

  before(async () => {
    const label = ['--label', `${TEST_LABEL}=${cluster.cluster}`]
    const name = cluster.container('registry')
    const args = [
      '-d',
      '--name',
      name,
      ...label,
      '-p',
      '127.0.0.1::5000',
      await ansibleImage('control-machine'),
    ]
    await docker('run', ...args, 'sh', '-c', SERVE, HTPASSWD, CONFIG)
    registry = await docker('port', name, '5000')
    node = `${registry}/team/node`
    app = `${registry}/team/app`
    const config = ['--config', await configFolder('login', {})]
    await eventually(() => docker(...config, 'login', '-u', 'ann', '-p', PASSWORD, registry))
    for (const [image, name] of [
      [IMAGE, node],
      [BASE, app],
    ] as const) {
      await docker('tag', image, name)
      await docker(...config, 'push', '-q', name)
      await docker('rmi', name)
    }
  })
  after(async () => {
    cluster[Symbol.dispose]()
    await tryDocker(['rmi', '-f', built, node, app])
  })

  test('cannot be pulled without its login, and no message reveals the password', async () => {
    const logins = [
      [await configFolder('none', {}), /no basic auth credentials/],
      [await withPassword('wrong', WRONG), /unauthorized: authentication required/],
      [
        await configFolder('helperless', { credsStore: 'sntest-none' }),
        /-sntest-none: .* not installed/,
      ],
    ] as const
    for (const [folder, message] of logins) {
      const { code, stderr } = await serfnode(folder, 'run', node, ...clusterFlags)
      assert.equal(code, 1)
      assert.match(stderr, message)
      assert.match(stderr, /\nlog in to its registry: docker login/)
      assert.doesNotMatch(stderr, SECRET)
    }
  })

  test('is pulled with the credentials of docker login, for a node and for its child', async () => {
    const login = join(cluster.folder, 'login')
    const yml = join(cluster.folder, 'serfnode.yml')
    const child = { image: app, command: 'sleep 1d', init: true }
    await writeFile(yml, JSON.stringify({ children: { app: child } }))
    const mount = ['-v', `${login}/config.json:/root/.docker/config.json:ro`]
    const name = cluster.container('node')
    const argv = ['run', node, yml, '--name', name, ...clusterFlags, ...mount]
    const { code, stderr } = await serfnode(login, ...argv)
    assert.equal(code, 0, stderr)
    await untilState(cluster.child('node', 'app'), 'running')
  })

  test('is pulled again at each node start with `pull: always`, and then used', async () => {
    const login = join(cluster.folder, 'login')
    const children = { app: { image: app, command: 'sleep 1d', init: true, pull: 'always' } }
    const name = await cluster.start('fresh', {
      yml: JSON.stringify({ children }),
      args: ['-v', `${login}/config.json:/root/.docker/config.json:ro`],
    })
    await untilChild(name, 'app', { state: 'running' })
    const before = await docker('image', 'inspect', '-f', '{{.Id}}', app)
    const changed = await docker('commit', '-c', 'LABEL version=2', cluster.child('fresh', 'app'))
    await docker('tag', changed, app)
    await docker('--config', login, 'push', '-q', app)
    // The engine has only the old image; the new one is in the registry.
    await docker('tag', before, app)
    await docker('rmi', '-f', changed)
    await docker('restart', name)
    await untilLogged(name, /child app: recreated with a newer image/)
    await untilChild(name, 'app', { state: 'running' })
    const label = ['inspect', '-f', '{{.Config.Labels.version}}', cluster.child('fresh', 'app')]
    assert.equal(await docker(...label), '2')
  })

  test('can be the base of a build, through a credential helper', async () => {
    const helper = join(cluster.folder, 'docker-credential-sntest')
    const answer = JSON.stringify({ ServerURL: registry, Username: 'ann', Secret: PASSWORD })
    await writeFile(helper, `#!/bin/sh\necho '${answer}'\n`)
    await chmod(helper, 0o755)
    const folder = await configFolder('helper', { credHelpers: { [registry]: 'sntest' } })
    const project = join(cluster.folder, 'project')
    await mkdir(project)
    await writeFile(join(project, 'serfnode.yml'), 'serfnode: {role: web}\n')
    const { PATH } = process.env
    process.env['PATH'] = [cluster.folder, PATH].join(delimiter)
    try {
      const { code, stderr } = await serfnode(folder, 'build', project, '--from', app, '-t', built)
      assert.equal(code, 0, stderr)
    } finally {
      process.env['PATH'] = PATH
    }
  })

  test('cannot be pulled with a wrong docker_config secret, and the node reports why', async () => {
    const folder = await withPassword('secret', WRONG)
    const child = { image: `${registry}/team/other`, command: 'sleep 1d', init: true }
    const name = await cluster.start('secret', {
      yml: JSON.stringify({ children: { app: child } }),
      args: ['-v', `${folder}/config.json:/run/secrets/docker_config:ro`],
    })
    await untilChild(name, 'app', { state: 'backoff' })
    const { last_reason } = await readChildStatus(name, 'app')
    assert.match(last_reason ?? '', /authentication required \(log in to its registry/)
    assert.doesNotMatch(await readLog(name), SECRET)
  })
})
