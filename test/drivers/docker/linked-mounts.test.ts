import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createWithLinkedMounts,
  resolveLinkedMounts,
} from '../../../src/drivers/docker/api/linked-mounts.ts'
import type { ContainerCreate } from '../../../src/drivers/docker/container-types.ts'
import { findEngineHint } from '../../../src/drivers/docker/diagnose.ts'
import { catchDockerError, http, withFakeEngine } from './fake-engine.ts'

const FAULT = 'mkdirat var/run: path escapes from parent'
const withBinds = (...Binds: string[]): ContainerCreate => ({ Image: 'app', HostConfig: { Binds } })
const WRITTEN = withBinds('/var/run/docker.sock:/var/run/docker.sock:ro')
const MOVED = withBinds('/var/run/docker.sock:/run/docker.sock:ro')

test('only targets in /var/run move to /run', () => {
  const body = (run: string): ContainerCreate => ({
    Image: 'app',
    Volumes: { [`${run}/a`]: {} },
    HostConfig: {
      Binds: [`/var/run:${run}`, `${run}/b`, '/var/run/c:/c'],
      Mounts: [{ Type: 'bind', Source: '/var/run/d', Target: `${run}/d` }],
      Tmpfs: { [`${run}/e`]: '' },
    },
  })
  assert.deepEqual(resolveLinkedMounts(body('/var/run')), body('/run'))
  assert.equal(resolveLinkedMounts(withBinds('/var/run/a:/a', '/b:/var/runner')), undefined)
})

describe('a container with a mount in /var/run', () => {
  /** `links` has, for each container in turn, the target of its /var/run or an error. */
  const create = async (links: (string | Error)[], apiVersion = '1.48') => {
    const containers = new Map<string, ContainerCreate>()
    let count = 0
    const { Id } = await createWithLinkedMounts(
      {
        apiVersion: async () => apiVersion,
        createContainer: async (_, body) => {
          containers.set(String(count), body)
          return { Id: String(count++), Warnings: [] }
        },
        removeContainer: async (id) => void containers.delete(id),
        statPath: async (id) => {
          const target = links[Number(id)] ?? assert.fail('one probe too many')
          if (target instanceof Error) throw target
          return { type: 'symlink', target }
        },
      },
      'app',
      WRITTEN,
    )
    assert.deepEqual([...containers.keys()], [Id])
    return containers.get(Id)
  }

  test('gets it in /run on an engine that cannot reach its files', async () => {
    assert.deepEqual(await create([new Error(FAULT), '/run']), MOVED)
  })

  test('stays as written on other engines', async () => {
    assert.equal(await create(['/run']), WRITTEN)
    assert.equal(await create([new Error('the volume is away'), '/run']), WRITTEN)
    assert.equal(await create([new Error(FAULT), '/run'], '1.41'), WRITTEN)
  })

  test('stays as written if the link leads elsewhere, or its image has a volume there', async () => {
    assert.equal(await create([new Error(FAULT), '/tmp']), WRITTEN)
    assert.equal(await create([new Error(FAULT), new Error(FAULT)]), WRITTEN)
  })

  test('that was created by others fails a copy with a way out', () =>
    withFakeEngine(
      (socket, request) =>
        socket.end(http(500, request.startsWith('HEAD') ? '' : JSON.stringify({ message: FAULT }))),
      async ({ docker }) => {
        const error = await catchDockerError(docker.statPath('app', '/'))
        assert.match(findEngineHint(error) ?? '', /update Docker, or mount at/)
      },
    ))
})
