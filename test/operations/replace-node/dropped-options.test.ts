import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findDroppedOptions } from '../../../src/operations/replace-node/dropped-options.ts'
import { parsePublish } from '../../../src/operations/run-node/publish.ts'
import { inspected, volume } from '../../runtime/fixtures.ts'

const settings = { peer_port: 7947, forwarder_port: 7840 }
const bare = { image: 'web', env: [], volumes: [], publish: [], labels: [], restart: 'no' }

const { Config } = inspected()
const old = {
  Mounts: [volume('rows', '/data'), volume('e'.repeat(64), '/serfnode')],
  Config: { ...Config, Env: ['PATH=/bin', 'PASSWORD=hidden', 'NODE_NAME=web-1', 'SERF_PORT=7948'] },
  HostConfig: {
    NetworkMode: 'lan',
    Privileged: true,
    PortBindings: {
      '80/tcp': [{ HostPort: '8080' }],
      '81/tcp': [{ HostPort: '' }],
      '7948/udp': [{ HostPort: '7948' }],
      '7947/tcp': [{ HostPort: '7949' }],
    },
  },
  imageEnv: ['PATH=/bin'],
}

test('the options that a successor lacks are listed, and variables without their values', () => {
  assert.deepEqual(findDroppedOptions(old, bare, settings), [
    '-v rows:/data',
    '-p 8080:80',
    '-p 81',
    '-e PASSWORD',
    '--network lan',
    '--privileged',
  ])
})

test('an option that is repeated is not dropped, even with another value', () => {
  const node = {
    ...bare,
    env: ['PASSWORD=other'],
    volumes: ['others:/data/:ro'],
    publish: ['8080:80', '9000:81'].flatMap(parsePublish),
    network: 'wan',
    privileged: true,
  }
  assert.deepEqual(findDroppedOptions(old, node, settings), [])
})

test('a host port counts as dropped if the successor publishes the service on another', () => {
  const dropped = findDroppedOptions(old, { ...bare, publish: parsePublish('80') }, settings)
  assert.ok(dropped.includes('-p 8080:80'), dropped.join())
})
