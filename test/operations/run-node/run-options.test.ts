import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { toContainerCreate } from '../../../src/operations/run-node/create-node.ts'
import {
  canPublish,
  desiredNode,
  servicePublications,
} from '../../../src/operations/run-node/desired-node.ts'
import {
  formatDockerRun,
  maskEnv,
  type NodeRunSpec,
} from '../../../src/operations/run-node/docker-run-line.ts'
import { findUsedHostPorts, firstFreePort } from '../../../src/operations/run-node/gossip-port.ts'
import { toHostPath } from '../../../src/operations/run-node/host-path.ts'
import { formatPublish, parsePublish } from '../../../src/operations/run-node/publish.ts'

const caller = { cwd: '/home/me', env: { FROM_HERE: 'here' } }
const options = { image: 'my_web', restart: 'unless-stopped' }

describe('serfnode run --publish', () => {
  test('parses and formats ports as docker run does', () => {
    for (const text of [
      '80',
      '8080:80',
      '127.0.0.1:8080:80',
      '53:53/udp',
      '[::1]:80:80',
      '127.0.0.1::80',
    ]) {
      assert.deepEqual(parsePublish(text).map(formatPublish), [text])
    }
    assert.deepEqual(parsePublish('8000-8002:80-82').map(formatPublish), [
      '8000:80',
      '8001:81',
      '8002:82',
    ])
    assert.deepEqual(parsePublish('0:80').map(formatPublish), ['80'])
  })

  test('rejects an invalid port with a usage error', () => {
    for (const text of [
      '',
      'x',
      '0',
      '70000',
      '80:70000',
      '1-3:1-2',
      '3-1',
      '80/sctp',
      '-',
      '1-2-3',
    ]) {
      assert.throws(() => parsePublish(text), { code: 'usage' }, text)
    }
  })

  test('adds the ports of the children, unless they are already published', () => {
    const children = [
      {
        ports: [
          { container: 80, protocol: 'tcp', host: 8080 },
          { container: 53, protocol: 'udp' },
        ],
      },
    ]
    const publications = servicePublications(parsePublish('9090:80'), { children } as never)
    assert.deepEqual(publications.map(formatPublish), ['9090:80', '53/udp'])
  })

  test('is not possible on the host network, on none, or on the network of a container', () => {
    assert.equal(canPublish(undefined), true)
    assert.equal(canPublish('my_net'), true)
    for (const network of ['host', 'none', 'container:db']) assert.equal(canPublish(network), false)
  })
})

describe('the node that serfnode run starts', () => {
  test('has the variables of its flags and of -e', () => {
    const node = desiredNode(
      {
        ...options,
        role: 'web',
        peer: ['db', '10.0.0.1:7947'],
        cluster: 'shop',
        env: ['FROM_HERE', 'A=b=c', 'NOT_SET'],
      },
      caller,
    )
    assert.deepEqual(node.env, [
      'ROLE=web',
      'PEER=db,10.0.0.1:7947',
      'SERFNODE_CLUSTER=shop',
      'FROM_HERE=here',
      'A=b=c',
    ])
  })

  test('refuses a variable that is given twice', () => {
    const twice = { ...options, role: 'web', env: ['ROLE=db'] }
    assert.throws(() => desiredNode(twice, caller), {
      code: 'usage',
      message: /^ROLE is given twice/,
    })
  })

  test('resolves relative paths from the working directory', () => {
    const node = desiredNode(
      { ...options, yaml: 'a.yml', volume: ['./x:/x:ro', 'data:/d', '/anon'] },
      caller,
    )
    assert.equal(node.yaml, '/home/me/a.yml')
    assert.deepEqual(node.volumes, ['/home/me/x:/x:ro', 'data:/d', '/anon'])
    const { HostConfig, Volumes } = toContainerCreate(node)
    assert.deepEqual(HostConfig?.Binds, [
      '/home/me/x:/x:ro',
      'data:/d',
      '/home/me/a.yml:/serfnode.yml:ro',
    ])
    assert.deepEqual(Volumes, { '/anon': {} })
  })

  test('has each port exposed and bound', () => {
    const node = desiredNode(
      { ...options, publish: ['80', '127.0.0.1:8080:80'], restart: 'on-failure:3' },
      caller,
    )
    const { ExposedPorts, HostConfig } = toContainerCreate(node)
    assert.deepEqual(ExposedPorts, { '80/tcp': {} })
    assert.deepEqual(HostConfig?.PortBindings, {
      '80/tcp': [{ HostPort: '' }, { HostIp: '127.0.0.1', HostPort: '8080' }],
    })
    assert.deepEqual(HostConfig?.RestartPolicy, { Name: 'on-failure', MaximumRetryCount: 3 })
  })
})

describe('the docker run line', () => {
  const node: NodeRunSpec = {
    ...desiredNode(
      { ...options, name: 'web', network: 'my net', env: ["MOTD=it's"], publish: ['80:80'] },
      caller,
    ),
  }

  test('is quoted for a shell', () => {
    assert.equal(
      formatDockerRun(node),
      `docker run -d --name web --restart unless-stopped --network 'my net' -p 80:80 -e 'MOTD=it'\\''s' my_web`,
    )
  })

  test('is privileged only on request', () => {
    const privileged = desiredNode({ ...options, privileged: true }, caller)
    assert.equal(toContainerCreate(privileged).HostConfig?.Privileged, true)
    assert.match(formatDockerRun(privileged), / --privileged /)
    const unprivileged = desiredNode(options, caller)
    assert.equal(toContainerCreate(unprivileged).HostConfig?.Privileged, undefined)
    assert.doesNotMatch(formatDockerRun(unprivileged), /privileged/)
  })

  test('masks secrets', () => {
    const token = `SN1-0123456789abcdef-${'s'.repeat(43)}--01234567`
    const entries = [
      [`PEER=10.0.0.1,${token}`, 'PEER=10.0.0.1,SN1-********'],
      [`SERFNODE_TOKEN=${token}`, 'SERFNODE_TOKEN=********'],
      ['MYSQL_ROOT_PASSWORD=x', 'MYSQL_ROOT_PASSWORD=********'],
      ['aws_secret_access_key=x', 'aws_secret_access_key=********'],
      ['DATABASE_URL=mysql://me:pw@db/x', 'DATABASE_URL=mysql://me:********@db/x'],
      ['SERFNODE_TOKEN_FILE=/run/token', 'SERFNODE_TOKEN_FILE=/run/token'],
      ['ROLE=web', 'ROLE=web'],
    ]
    for (const [entry = '', masked] of entries) assert.equal(maskEnv(entry), masked)
    const line = formatDockerRun({ ...node, env: entries.map(([entry = '']) => entry) })
    assert.doesNotMatch(line, /sss|=x|:pw/)
  })
})

describe('the gossip port', () => {
  test('is the first one that no container uses and no stopped node has reserved', async () => {
    const running = {
      Id: 'r',
      Names: ['/r'],
      Labels: {},
      Command: 'x',
      Created: 1,
      State: 'running',
      Ports: [{ PublicPort: 7946, PrivatePort: 80, Type: 'tcp' }],
    }
    const stopped = {
      ...running,
      Id: 's',
      Names: ['/s'],
      State: 'exited',
      Labels: { 'io.serfnode.image': '1.18.0' },
      Ports: [],
    }
    const docker = {
      listContainers: async ({ all = false } = {}) => (all ? [stopped] : [running]),
      readText: async () => undefined,
      inspectContainer: async () => ({
        HostConfig: { PortBindings: { '7947/tcp': [{ HostPort: '7947' }], '1/tcp': null } },
      }),
    } as unknown as Docker
    const taken = await findUsedHostPorts(docker)
    assert.deepEqual([...taken], [7946, 7947])
    assert.equal(firstFreePort(taken), 7948)
  })
})

describe('the path of the socket on the host', () => {
  test('is found through the deepest mount that contains it', () => {
    const mounts = [
      { Source: '/', Destination: '/host' },
      { Source: '/wrong', Destination: '/var/run' },
      { Source: '/run/user/1000/docker.sock', Destination: '/var/run/docker.sock' },
    ]
    assert.equal(toHostPath(mounts, '/var/run/docker.sock'), '/run/user/1000/docker.sock')
    assert.equal(toHostPath(mounts, '/host/run/docker.sock'), '/run/docker.sock')
    assert.equal(toHostPath(mounts, '/run/docker.sock'), undefined)
    assert.equal(toHostPath(mounts, '/hostile/docker.sock'), undefined)
  })
})
