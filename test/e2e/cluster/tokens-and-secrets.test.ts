// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { testCluster, untilMembers, untilState } from '../../support/cluster.ts'
import { docker, inspect, tryDocker } from '../../support/docker.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { countLines, hasPath, readLog, untilLogged } from '../../support/node.ts'

const SECRET_FILE = '/var/lib/serfnode/secret.json'

const readSecret = async (node: string): Promise<string> =>
  JSON.parse(await inside(node, 'cat', SECRET_FILE)).secret

/** Waits until the node is up, and returns its join token. */
const readToken = async (node: string): Promise<string> => {
  await inside(node, '/me')
  return inside(node, 'serfnode', 'token')
}

describe('a node that was given a PEER and no secret', () => {
  const cluster = testCluster('waiting')
  after(() => cluster[Symbol.dispose]())

  test('waits, explains how to get the token, founds no cluster, and joins when the peer appears', async () => {
    const peer = cluster.container('late')
    const waiting = await cluster.start('waiting', { peer })
    const socketless = await cluster.start('blind', { peer, socket: false })
    await untilLogged(waiting, /waiting; start the peer here.*serfnode token/)
    await untilLogged(
      socketless,
      /neither a token nor a Docker socket.*docker\.sock.*serfnode token/,
    )
    for (const node of [waiting, socketless]) {
      assert.equal(await hasPath(node, SECRET_FILE), false)
      assert.equal(await hasPath(node, '/agent_up'), false)
    }

    const late = await cluster.start('late')
    await untilMembers(waiting, 2)
    await untilMembers(late, 2)
    assert.equal(await readSecret(waiting), await readSecret(late))
    // The node without a socket had no way to get the secret.
    assert.equal(await hasPath(socketless, SECRET_FILE), false)
    assert.equal(countLines(await readLog(waiting), /waiting; start the peer here/), 1)
  })
})

describe('a token', () => {
  const cluster = testCluster('token')
  let a: string
  let token: string
  let tokenFile: string
  before(async () => {
    a = await cluster.start('a')
    token = await readToken(a)
    tokenFile = join(cluster.folder, 'cluster.token')
    writeFileSync(tokenFile, `${token}\n`, { mode: 0o600 })
  })
  after(() => cluster[Symbol.dispose]())

  test('joins without a Docker socket: as a variable, as a file and as PEER', async () => {
    const nodes = await Promise.all([
      cluster.start('variable', { socket: false, env: { SERFNODE_TOKEN: token } }),
      cluster.start('file', {
        socket: false,
        env: { SERFNODE_TOKEN_FILE: '/cluster.token' },
        args: ['-v', `${tokenFile}:/cluster.token:ro`],
      }),
      cluster.start('peer', { socket: false, peer: token }),
    ])
    for (const node of nodes) {
      await untilMembers(node, 4)
      const log = await readLog(node)
      assert.equal(countLines(log, /no Docker socket: .*add -v \/var\/run\/docker\.sock/), 1)
      assert.equal(log.includes(await readSecret(a)), false)
    }
  })

  test('that is mistyped, truncated or missing makes the node exit with 2 and say why', async () => {
    const index = token.length - 15
    const wrong = `${token.slice(0, index)}${token[index] === '1' ? '2' : '1'}${token.slice(index + 1)}`
    const cases: [Record<string, string>, RegExp][] = [
      [{ SERFNODE_TOKEN: wrong }, /join token: its seeds are mistyped/],
      [{ PEER: wrong }, /join token: its seeds are mistyped/],
      [{ PEER: token.slice(0, -3) }, /join token: it is truncated in its checksum \(5 of 8/],
      [
        { SERFNODE_TOKEN: token.slice(0, 40) },
        /join token: it is truncated in its secret \(19 of 43/,
      ],
      [{ SERFNODE_TOKEN_FILE: '/no/such/file' }, /no such file/],
    ]
    for (const [env, expected] of cases) {
      const { code, stdout, stderr } = await cluster.runToEnd('wrong', { env })
      const output = stdout + stderr
      assert.equal(code, 2, output)
      assert.match(output, expected)
      assert.equal(output.includes(token.slice(21, 64)), false, output)
      assert.equal(countLines(output, /./), 1, output)
    }
  })

  test('file is hidden from children, as is the env_file of another child', async () => {
    const passwords = join(cluster.folder, 'passwords.env')
    writeFileSync(passwords, 'PASSWORD=hunter2\n')
    const child = { image: BASE, command: 'sleep 1d' }
    const secretive = { ...child, env_file: '/passwords.env' }
    await cluster.start('holder', {
      yml: JSON.stringify({ children: { secretive, app: child } }),
      env: { SERFNODE_TOKEN_FILE: '/run/secrets/cluster.token' },
      args: [
        '-v',
        `${tokenFile}:/run/secrets/cluster.token:ro`,
        '-v',
        `${passwords}:/passwords.env:ro`,
      ],
    })
    const owner = cluster.child('holder', 'secretive')
    await untilState(owner, 'running')
    assert.equal(await inside(owner, 'printenv', 'PASSWORD'), 'hunter2')
    const app = cluster.child('holder', 'app')
    await untilState(app, 'running')
    assert.equal(await hasPath(app, '/run/secrets/cluster.token'), false)
    const { Mounts } = await inspect(app)
    assert.deepEqual(
      Mounts.map(({ Destination }: { Destination: string }) => Destination),
      ['/serfnode'],
    )
  })
})

describe('on one engine', () => {
  const cluster = testCluster('apart')
  after(() => cluster[Symbol.dispose]())

  test('nodes of two clusters stay apart', async () => {
    const other = { SERFNODE_CLUSTER: `${cluster.cluster}-other` }
    const firstCluster = [await cluster.start('a'), await cluster.start('b')]
    const secondCluster = [
      await cluster.start('x', { env: other }),
      await cluster.start('y', { env: other, peer: firstCluster[0] ?? '' }),
    ]
    for (const node of [...firstCluster, ...secondCluster]) await untilMembers(node, 2)
    const [one, two, three, four] = await Promise.all(
      [...firstCluster, ...secondCluster].map(readSecret),
    )
    assert.equal(one, two)
    assert.equal(three, four)
    assert.notEqual(one, three)
  })

  test('SERFNODE_INSECURE=1 warns and joins without a secret', async () => {
    const env = { SERFNODE_CLUSTER: `${cluster.cluster}-open`, SERFNODE_INSECURE: '1' }
    const a = await cluster.start('open-a', { env })
    const peer = await inside(a, '/me')
    const b = await cluster.start('open-b', { env, peer, socket: false })
    await untilMembers(a, 2)
    await untilMembers(b, 2)
    assert.match(await readLog(a), /gossip is not encrypted, and anybody can join/)
    assert.equal(await hasPath(a, SECRET_FILE), false)
  })
})

describe('the secret', () => {
  const cluster = testCluster('secret')
  after(() => cluster[Symbol.dispose]())

  test('appears in no log, label, argument or shared folder, and no child can read it', async () => {
    const yml = JSON.stringify({ children: { app: { image: BASE, command: 'sleep 1d' } } })
    const a = await cluster.start('a', { yml, args: ['-e', 'SERFNODE_LOG_LEVEL=debug'] })
    const b = await cluster.start('b', { peer: a })
    const token = await readToken(a)
    await untilMembers(b, 2)
    const child = cluster.child('a', 'app')
    await untilState(child, 'running')
    const { rpc_auth } = JSON.parse(await inside(a, 'cat', '/run/serfnode/serf/config.json'))
    const [gossip] = JSON.parse(await inside(a, 'serfnode', 'keys', 'export'))
    const base64url = /^SN1-[0-9a-f]+-([\w-]{43})-/.exec(token)?.[1] ?? ''
    const secrets = [await readSecret(a), base64url, gossip, rpc_auth]
    for (const secret of secrets) assert.ok(secret.length >= 32, 'a secret is known')

    const outputs = {
      'inspect of a': await docker('inspect', a),
      'inspect of b': await docker('inspect', b),
      'inspect of the child': await docker('inspect', child),
      'log of a': await readLog(a),
      'log of b': await readLog(b),
      'processes of a': await docker('top', a, '-eo', 'pid,args'),
      'environment of serf': await inside(
        a,
        'sh',
        '-c',
        'cat /proc/[0-9]*/environ | tr "\\0" "\\n"',
      ),
    }
    for (const [source, text] of Object.entries(outputs)) {
      for (const secret of secrets) assert.equal(text.includes(secret), false, source)
    }

    const patterns = secrets.flatMap((secret) => ['-e', secret])
    const search = ['grep', '-rlF', ...patterns, '--exclude-dir=proc', '--exclude-dir=sys', '/']
    assert.equal((await tryDocker(['exec', child, ...search])).stdout, '')
    const files = (await tryDocker(['exec', a, ...search])).stdout.split('\n').filter(Boolean)
    assert.ok(files.includes(SECRET_FILE))
    for (const file of files) {
      assert.match(file, /^\/(var\/lib|run)\/serfnode\//)
      // Readable only by root, by Serf through its private group, or Serf's own keyring.
      const mode = await inside(a, 'stat', '-c', '%a %u %g', file)
      assert.match(mode, /^(600 0 0|640 0 60000|600 60000 60000)$/, file)
    }
  })
})
