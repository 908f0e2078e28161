import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { createGrace } from '../../../src/runtime/images/removal-grace.ts'
import { removeUnneededCopies } from '../../../src/runtime/mounts/remove-copies.ts'
import { resolveMounts } from '../../../src/runtime/mounts/resolve-mounts.ts'
import {
  copyMarkerName,
  copyVolumeName,
  findStoredCopy,
} from '../../../src/runtime/mounts/stored-copies.ts'
import { copyId, withPathsOfHost } from '../../../src/spec/service/mounted-paths.ts'

const hash = (digit: string) => digit.repeat(32)
const volumesOf = (digits: string) =>
  [...digits].map(hash).flatMap((each) => [copyVolumeName(each), copyMarkerName(each)])

const createEngine = (initial: string[], inUse?: string) => {
  const names = new Set(initial)
  const toVolume = (Name: string) => ({ Name, Driver: 'local', Mountpoint: '/v', Labels: {} })
  return {
    names,
    listVolumes: async () => [...names].map(toVolume),
    inspectVolume: async (name: string) =>
      names.has(name) ? toVolume(name) : Promise.reject(new DockerError('not-found', name)),
    removeVolume: async (name: string) =>
      name === inUse ? Promise.reject(new DockerError('conflict', name)) : void names.delete(name),
  }
}

test('a copy counts only with its marker', async () => {
  for (const name of volumesOf('a'))
    assert.equal(await findStoredCopy(createEngine([name]), hash('a')), undefined)
  assert.equal(await findStoredCopy(createEngine(volumesOf('a')), hash('a')), '/v/content')
})

test('a host keeps current, mounted and just sent copies, the last one of an old release, and all other volumes', async () => {
  const docker = createEngine(
    [...volumesOf('abcde'), 'serfnode-mount-mine'],
    copyVolumeName(hash('d')),
  )
  const others = [
    { id: 'h1', docker: createEngine(volumesOf('ab')) },
    { id: 'h3', docker: createEngine(volumesOf('c')) },
  ]
  let now = 0
  const options = { docker, self: 'h2', others, spare: createGrace(() => now) }
  const retained = { everywhere: [hash('a')], somewhere: [hash('b'), hash('c')] }
  await removeUnneededCopies(retained, options)
  assert.deepEqual([...docker.names], [...volumesOf('acde'), 'serfnode-mount-mine'])
  now = 3_600_000
  await removeUnneededCopies(retained, options)
  assert.deepEqual([...docker.names], [...volumesOf('acd'), 'serfnode-mount-mine'])
})

test('another host mounts the copy, and its engine may create no path that has content', () => {
  const spec = {
    host: { Binds: ['/conf:/conf:ro', '/data:/data', '/new:/new'] },
    paths: [
      { source: '/conf', hosts: ['h1'], has_content: true, copy: hash('a') },
      { source: '/data', hosts: ['h1'], has_content: true },
      { source: '/new', hosts: [] },
    ],
  }
  const mountsOn = (id: string) => {
    const { Binds, Mounts } = resolveMounts(
      withPathsOfHost(spec, id),
      new Map([[copyId(hash('a')), '/copy']]),
    )
    return [Binds, Mounts?.map(({ Source, ReadOnly }) => `${Source}${ReadOnly ? ':ro' : ''}`)]
  }
  assert.deepEqual(mountsOn('h1'), [['/data:/data', '/new:/new'], ['/conf:ro']])
  assert.deepEqual(mountsOn('h2'), [
    ['/new:/new'],
    ['/copy:ro', '/data', `${copyVolumeName(hash('a'))}:ro`],
  ])
})
