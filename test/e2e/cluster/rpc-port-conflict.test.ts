// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { testCluster, untilMembers } from '../../support/cluster.ts'
import { docker, TEST_LABEL } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { untilLogged } from '../../support/node.ts'

/** Listens on Serf's RPC port and prints everything it receives. */
const SQUATTER = `
  use IO::Socket::INET; use IO::Select; $| = 1;
  my $server = IO::Socket::INET->new(LocalAddr => '127.0.0.1:7373', Listen => 5, ReuseAddr => 1) or die $!;
  print "listening\\n"; my $select = IO::Select->new($server);
  while (1) {
    for my $ready ($select->can_read) {
      if ($ready == $server) { print "connected\\n"; $select->add($server->accept) }
      else { sysread($ready, my $bytes, 4096) or $select->remove($ready); print "got $bytes\\n" }
    }
  }`

describe("a child that takes Serf's RPC port while Serf is down", () => {
  const cluster = testCluster('squatted')
  let node: string
  before(async () => {
    node = await cluster.start('a', { role: 'db' })
    await untilMembers(node, 1)
  })
  after(() => cluster[Symbol.dispose]())

  test('gets no connection and is reported, and Serf returns when the port is free', async () => {
    await inside(node, 's6-svc', '-wD', '-d', '/run/service/serf')
    const label = `${TEST_LABEL}=${cluster.cluster}`
    const squatter = cluster.container('squatter')
    const options = ['--name', squatter, '--label', label, '--user', '1234', '--cap-drop', 'ALL']
    const networkAndImage = ['--network', `container:${node}`, BASE]
    await docker('run', '-d', ...options, ...networkAndImage, 'perl', '-e', SQUATTER)
    await untilLogged(node, /port 7373 on loopback is used by another program/)
    // The agent checks the port ten times a second.
    await pause(2_000)
    assert.equal(await docker('logs', squatter), 'listening')
    await docker('rm', '-f', squatter)
    await inside(node, 's6-svc', '-u', '/run/service/serf')
    await eventually(async () => {
      const status = JSON.parse(await inside(node, 'cat', '/run/serfnode/status.json'))
      assert.deepEqual([status.phase, status.warnings], ['up', []])
    })
    await untilMembers(node, 1)
  })
})
