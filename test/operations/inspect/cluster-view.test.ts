import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { PeerError } from '../../../src/cluster/rpc/errors.ts'
import { child } from '../../api/server/fake-node.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { twoNodes } from '../../connect/two-nodes.ts'

const LOCAL_ID = 'web-1.0000a1'
const REMOTE_ID = 'db-1.00000f'

describe('the nodes of a cluster on all hosts', () => {
  const { local, remote, start, queryRemote, run, end } = twoNodes({ id: LOCAL_ID, name: 'web-1' })
  const member = (index: number, id: string, status: 'alive' | 'failed' | 'left' = 'alive') =>
    listedMember(index, { name: id, status, tags: { name: id.slice(0, -7), role: 'db' } })
  before(async () => {
    remote.updateStatus({
      id: REMOTE_ID,
      name: 'db-1',
      role: 'db',
      serf_ip: '10.0.0.2',
      ports: { '5432/tcp': ['15432'] },
      children: [child('pg', { container: 'pg_app_store', image: 'postgres:17' })],
    })
    local.catalog.apply([
      member(1, LOCAL_ID),
      member(2, REMOTE_ID),
      member(3, 'mute.000003'),
      member(4, 'dead.000004', 'failed'),
      // One that failed and has restarted, and one that left.
      member(5, 'db-1.000005', 'failed'),
      member(6, 'gone.000006', 'left'),
    ])
    local.stubs.peer = async ({ id }, { path }) => {
      if (id !== REMOTE_ID)
        throw new PeerError('peer-unreachable', 'ask mute: nobody listens there')
      return queryRemote(path)
    }
    await start()
  })
  after(end)

  test('are listed with their hosts and children, including those that do not answer', async () => {
    const { code, stdout, stderr } = await run('ps', '--cluster', '--json')
    assert.deepEqual([code, stderr], [0, ''])
    const nodes = JSON.parse(stdout)
    const byName = new Map(nodes.map((node: { node: string }) => [node.node, node]))
    assert.deepEqual([...byName.keys()].sort(), ['db-1', 'dead', 'mute', 'web-1'])
    assert.equal(nodes.length, 4)
    const { children, warnings: _, ...db } = byName.get('db-1') as Record<string, never>
    assert.deepEqual(db, {
      id: REMOTE_ID,
      node: 'db-1',
      host: '10.0.0.2',
      container: 'store',
      role: 'db',
      cluster: 'test',
      state: 'running',
      phase: 'up',
      version: '1.0.0',
      ports: ['15432->5432'],
    })
    assert.equal((children as { image: string }[] | undefined)?.[0]?.image, 'postgres:17')
    const { state, warnings } = byName.get('mute') as Record<string, unknown>
    assert.deepEqual([state, warnings], ['silent', ['ask mute: nobody listens there']])
    assert.equal((byName.get('dead') as { state: string }).state, 'failed')
  })

  test('form one table in which each line names its host and node', async () => {
    const { stdout } = await run('ps', '--cluster')
    assert.match(stdout, /^HOST +NODE +CHILD +STATE +CONTAINER +IMAGE +VERSION +PORTS +REASON$/m)
    assert.match(stdout, /^10\.0\.0\.2 +db-1 +up +store +1\.0\.0 +15432->5432$/m)
    assert.match(stdout, /^10\.0\.0\.2 +db-1 +pg +running +pg_app_store +postgres:17$/m)
    assert.match(stdout, /^\S+ +mute +unreachable +ask mute: nobody listens there$/m)
    assert.match(stdout, /^\S+ +dead +unreachable$/m)
  })

  test('can also be named by their containers', async () => {
    const { code, stdout, stderr } = await run('status', '--node', 'store', '--json')
    assert.deepEqual([code, stderr], [0, ''])
    assert.equal(JSON.parse(stdout).id, REMOTE_ID)
    assert.match((await run('ps', '--node', 'store')).stdout, /^db-1\/pg +running/m)
    const unknown = await run('status', 'nowhere')
    assert.equal(unknown.code, 1)
    assert.match(unknown.stderr, /^error: query node nowhere: there is no member nowhere/)
  })
})
