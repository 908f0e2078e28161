import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  checkPaths,
  findPathHome,
  listOriginHosts,
  withChangedCopies,
} from '../../src/scheduler/mounted-paths.ts'
import type { ClusterState } from '../../src/scheduler/state.ts'
import type { MountedPath } from '../../src/spec/service/mounted-paths.ts'
import { placed } from '../runtime/replicas/fixtures.ts'

const HOSTS = ['h1', 'h2', 'joined']
const state = { hosts: new Map(HOSTS.map((id) => [id, { name: id }])) } as unknown as ClusterState
const withPaths = (paths: Partial<MountedPath>[], placement = {}) =>
  placed(placement, { paths: paths.map((each) => ({ source: '/x', hosts: ['h1'], ...each })) })

describe('a path that up has found on h1 and not on h2', () => {
  const fitting = (path: Partial<MountedPath>, placement = {}) =>
    HOSTS.filter((id) => !checkPaths(withPaths([path], placement), id, state))
  const lacking = ['h2']

  test('rules out a host that joined later only if it is relative and its service is not global', () => {
    assert.deepEqual(fitting({ lacking, path: './x' }), ['h1'])
    assert.deepEqual(fitting({ lacking }), ['h1', 'joined'])
    assert.deepEqual(fitting({ lacking, path: './x' }, { is_global: true }), ['h1', 'joined'])
  })

  test('rules out no host if it has a copy', () => {
    assert.deepEqual(fitting({ path: './x', copy: 'a' }), HOSTS)
  })

  test('may be created empty on h2 only if it is absolute', () => {
    const reason = (path = {}) => checkPaths(withPaths([{ lacking, ...path }]), 'h2', state)!
    assert.match(reason(), /^lacks \/x, which is on h1 .*, copy or create it there/)
    assert.match(reason({ path: './x' }), /, copy it there/)
  })
})

test("the home of a service's paths is the first that is still a host", () => {
  assert.equal(findPathHome(withPaths([{}, { home: 'removed' }, { home: 'h2' }]), state), 'h2')
})

test('replicas prefer the hosts that have all their project files, unless the file places them', () => {
  const paths = [
    { hosts: ['joined'] },
    { copy: 'a', hosts: [] },
    { copy: 'b', hosts: ['h1', 'h2'] },
    { copy: 'c', hosts: ['h2'] },
  ]
  assert.deepEqual(listOriginHosts(withPaths(paths)), ['h2'])
  assert.deepEqual(listOriginHosts(withPaths(paths, { is_global: true })), [])
  assert.deepEqual(listOriginHosts(withPaths([])), [])
})

test('a changed copy makes a version only if the same version runs, on a host that mounts the copy', () => {
  const [before, next] = [withPaths([{ copy: 'a' }]), withPaths([{ copy: 'b' }])]
  const older = { ...before, version: 'bbbbbbbb' }
  assert.deepEqual(withChangedCopies(next, [older, undefined], ['h2']), next)
  assert.deepEqual(withChangedCopies(next, [before], ['h1']), next)
  const { version, config_hash } = withChangedCopies(next, [older, before], ['h2'])
  assert.notEqual(version, next.version)
  assert.equal(config_hash, next.config_hash ?? next.version)
})
