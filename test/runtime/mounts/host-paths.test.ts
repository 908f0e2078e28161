import assert from 'node:assert/strict'
import { chmodSync, existsSync, statSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { describe, type TestContext, test } from 'node:test'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { closeManagedRoot } from '../../../src/runtime/migrations/close-managed-root.ts'
import { listExistingPaths } from '../../../src/runtime/mounts/existing-paths.ts'
import { MANAGED_ROOT } from '../../../src/runtime/mounts/managed-root.ts'
import { findHelperImage, packHostPath } from '../../../src/runtime/mounts/path-helper.ts'
import {
  copyMarkerName,
  copyVolumeName,
  findStoredCopy,
} from '../../../src/runtime/mounts/stored-copies.ts'
import { fetchCopy } from '../../../src/runtime/mounts/transfer-copy.ts'
import { createFolderHost, type FolderHost } from '../../operations/mounts/folder-host.ts'
import { createStockedEngine, printing } from '../stocked-engine.ts'

const never = () => new AbortController().signal

describe('the check for paths of a host', () => {
  test('creates none, and starts a helper only on Podman', async (t) => {
    for (const isPodman of [false, true]) {
      const host = await createFolderHost(t, 'h1')
      host.state.isPodman = isPodman
      host.put('/a/file')
      assert.deepEqual(await listExistingPaths(host.docker, ['/b', '/a']), ['/a'])
      assert.deepEqual([existsSync(host.at('/b')), host.helpers.length], [false, Number(isPodman)])
    }
  })

  test('takes a path below a file for missing, but no other failure of the engine', async () => {
    const failingWith = (message: string) => {
      const createContainer = () => Promise.reject(new DockerError('bad-request', message))
      return listExistingPaths({ ...createStockedEngine().docker, createContainer }, ['/a'], 'node')
    }
    assert.deepEqual(await failingWith('invalid mount config: stat /a: not a directory'), [])
    await assert.rejects(failingWith('no space left on device'), /no space left/)
  })

  test('fails if its helper has not answered for each path', async (t) => {
    const { docker, state } = await createFolderHost(t, 'h1')
    state.isPodman = true
    const stocked = createStockedEngine().docker
    const cutOff = {
      ...docker,
      watchExit: stocked.watchExit,
      attachContainer: async (...args: Parameters<Docker['attachContainer']>) => ({
        ...(await stocked.attachContainer(...args)),
        ...printing('1'),
      }),
    } as Docker
    await assert.rejects(listExistingPaths(cutOff, ['/a', '/b']), /has not answered/)
  })
})

test('helpers that look at a path or pack it cannot write to it', async (t) => {
  const host = await createFolderHost(t, 'h1')
  host.put('/a/file')
  const create = t.mock.method(host.docker, 'createContainer')
  await listExistingPaths(host.docker, ['/a'])
  await buffer(packHostPath(host.docker, '/a', never()))
  assert.deepEqual(
    create.mock.calls.map((call) => call.arguments[1].HostConfig?.Mounts?.[0]?.ReadOnly),
    [true, true],
  )
})

test("a helper never runs a service's image in place of the node's", async () => {
  const engine = createStockedEngine()
  await engine.replica('shop/web/1')
  await assert.rejects(findHelperImage(engine.docker), /the node of the host is not running/)
})

test('the managed folder is closed to other users, and not created for that', async (t) => {
  const host = await createFolderHost(t, 'h1')
  await closeManagedRoot(host.docker, never())
  assert.equal(existsSync(host.at(MANAGED_ROOT)), false)
  host.put(`${MANAGED_ROOT}/shop/file`)
  chmodSync(host.at(MANAGED_ROOT), 0o755)
  await closeManagedRoot(host.docker, never())
  assert.equal(statSync(host.at(MANAGED_ROOT)).mode & 0o777, 0o700)
})

describe('a host that fetches a copy', () => {
  const HASH = 'a'.repeat(32)
  const [VOLUME, MARKER] = [copyVolumeName(HASH), copyMarkerName(HASH)]

  /** Without `text`, its volume is empty. */
  const holder = async (t: TestContext, id: string, text?: string) => {
    const host = await createFolderHost(t, id)
    await host.docker.createVolume(VOLUME)
    const { Mountpoint } = await host.docker.inspectVolume(VOLUME)
    if (text) host.put(`${Mountpoint}/content`, text)
    return host
  }
  const fetchFrom = ({ docker }: FolderHost, others: FolderHost[], signal = never()) =>
    fetchCopy(HASH, {
      docker,
      remoteEngines: () => others.map(({ id, docker }) => ({ name: id, docker })),
      onProgress: () => {},
      signal,
    })

  test('passes over hosts that lack it or fail, and keeps it from a prune', async (t) => {
    const [host, bare] = [await createFolderHost(t, 'h1'), await createFolderHost(t, 'h2')]
    const broken = await holder(t, 'h3', 'other')
    broken.state.failure = /^tar/
    const create = t.mock.method(host.docker, 'createVolume')
    await fetchFrom(host, [bare, broken, await holder(t, 'h4', 'site')])
    assert.equal(host.read(`${VOLUME}/content`), 'site')
    assert.ok(await findStoredCopy(host.docker, HASH))
    assert.deepEqual(
      create.mock.calls.slice(-2).map((call) => call.arguments),
      [VOLUME, MARKER].map((name) => [name, { survivesPrune: true }]),
    )
  })

  test('does not take it for complete after a failure, even with a marker from before', async (t) => {
    const [host, broken] = [await createFolderHost(t, 'h1'), await holder(t, 'h2', 'site')]
    await host.docker.createVolume(MARKER)
    broken.state.failure = /^tar/
    await assert.rejects(fetchFrom(host, [broken]), { message: 'h2: out of order' })
    assert.equal(await findStoredCopy(host.docker, HASH), undefined)
  })

  test('keeps a complete one if a second transfer fails', async (t) => {
    const host = await holder(t, 'h1', 'site')
    await host.docker.createVolume(MARKER)
    host.state.failure = /^tar/
    await assert.rejects(fetchFrom(host, []), /this host: out of order/)
    assert.ok(await findStoredCopy(host.docker, HASH))
  })

  test('says how to send it if no host has its content', async (t) => {
    const others = [await createFolderHost(t, 'h2'), await holder(t, 'h3')]
    await assert.rejects(
      fetchFrom(await createFolderHost(t, 'h1'), others),
      /repeat up to send them$/,
    )
  })

  test('asks no further host once it is stopped', async (t) => {
    const [host, first] = [await createFolderHost(t, 'h1'), await createFolderHost(t, 'h2')]
    const stop = new AbortController()
    t.mock.method(first.docker, 'inspectVolume', async () => {
      stop.abort(new Error('stopped'))
      throw new Error('closed')
    })
    await assert.rejects(fetchFrom(host, [first], stop.signal), { message: 'stopped' })
  })
})
