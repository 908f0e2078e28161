import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { childContainer } from '../../../src/runtime/children/child-container.ts'
import type { ChildSettings } from '../../../src/spec/types.ts'
import { childSettings } from '../child-settings.ts'
import { NODE_ID, parentNode, volume } from '../fixtures.ts'

describe('the container of a child', () => {
  test('follows the YAML and shares the network of the node', () => {
    const child = childSettings('app', {
      image: 'nginx:1',
      command: ['run'],
      entrypoint: ['/init'],
      environment: { B: '2', A: '1=x' },
      working_dir: '/srv',
      user: '33',
      privileged: false,
      cap_add: ['NET_ADMIN'],
      cap_drop: ['MKNOD'],
      stop_signal: 'SIGQUIT',
      stop_grace_period: 1500,
      tmpfs: { '/run': 'size=1m' },
      labels: { mine: 'x', 'io.serfnode.owner': 'forged' },
      read_only: true,
      init: true,
      mem_limit: 1024,
      cpus: 0.5,
    })
    const { name, body, specHash } = childContainer(child, parentNode())
    assert.equal(name, 'app_app_web')
    assert.deepEqual(body, {
      Image: 'nginx:1',
      Cmd: ['run'],
      Entrypoint: ['/init'],
      Env: ['A=1=x', 'B=2'],
      WorkingDir: '/srv',
      User: '33',
      StopSignal: 'SIGQUIT',
      StopTimeout: 2,
      Labels: {
        mine: 'x',
        'io.serfnode.cluster': 'default',
        'io.serfnode.node': 'web-1',
        'io.serfnode.node-container': 'web',
        'io.serfnode.child': 'app',
        'io.serfnode.owner': NODE_ID,
        'io.serfnode.spec': specHash,
      },
      HostConfig: {
        NetworkMode: `container:${NODE_ID}`,
        RestartPolicy: { Name: 'no' },
        Privileged: false,
        CapAdd: ['NET_ADMIN'],
        CapDrop: ['MKNOD', 'NET_RAW'],
        ReadonlyRootfs: true,
        Tmpfs: { '/run': 'size=1m' },
        Init: true,
        Memory: 1024,
        NanoCpus: 500_000_000,
        Binds: [],
        Mounts: [],
      },
    })
  })

  const caps: [string, Partial<ChildSettings>, string[]][] = [
    ['drops NET_RAW by default', {}, ['NET_RAW']],
    ['keeps NET_RAW if cap_add lists it', { cap_add: ['NET_RAW'] }, []],
    ['keeps NET_RAW if cap_add lists its long name', { cap_add: ['cap_net_raw'] }, []],
    ['keeps NET_RAW if cap_add lists ALL', { cap_add: ['ALL'] }, []],
    ['keeps NET_RAW if it is privileged', { privileged: true }, []],
    ['does not drop NET_RAW twice', { cap_drop: ['CAP_NET_RAW'] }, ['CAP_NET_RAW']],
    [
      'does not list NET_RAW if cap_drop lists ALL',
      { cap_drop: ['ALL'], cap_add: ['CHOWN'] },
      ['ALL'],
    ],
  ]
  for (const [name, rest, expected] of caps) {
    test(name, () => {
      const { body } = childContainer(childSettings('app', rest), parentNode())
      assert.deepEqual(body.HostConfig?.CapDrop, expected)
    })
  }

  const hash = (rest: Partial<ChildSettings> = {}, node = parentNode()) =>
    childContainer(childSettings('app', rest), node).specHash

  test('has the same hash for any order of its variables and labels', () => {
    const baseline = hash({ environment: { A: '1', B: '2' }, labels: { x: '1', y: '2' } })
    assert.equal(hash({ environment: { B: '2', A: '1' }, labels: { y: '2', x: '1' } }), baseline)
    assert.notEqual(hash({ environment: { A: '1', B: '3' }, labels: { x: '1', y: '2' } }), baseline)
  })

  test('changes its hash with the image, labels, mounts and limits, but not with settings for the agent', () => {
    const baseline = hash()
    const others = [{ image: 'y' }, { labels: { a: 'b' } }, { mem_limit: 1 }, { user: '1' }]
    for (const other of others) assert.notEqual(hash(other), baseline, JSON.stringify(other))
    assert.notEqual(hash({}, parentNode([volume('d', '/data')])), baseline)
    for (const same of [
      { pull: 'always' as const },
      { needs: ['x'] },
      { ports: [] },
      { wants: [{ name: 'y', wait: 0 }] },
    ]) {
      assert.equal(hash(same), baseline)
    }
  })
})
