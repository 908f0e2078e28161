import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, symlink, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import {
  checkTotalFileSize,
  readServiceFiles,
} from '../../../src/operations/project/service-files.ts'
import type { ComposeService } from '../../../src/spec/compose/model.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import { requiredCapabilities } from '../../support/required-capabilities.ts'

const MIB = 1024 * 1024

const tempPath = async (t: TestContext): Promise<string> => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-secrets-'))
  t.after(() => rm(folder, { recursive: true }))
  return join(folder, 'key')
}

const readSecret = (file: string) => {
  const services = { web: { secrets: [{ source: 'key' }] } }
  const project = { name: 'shop', services, secrets: { key: { name: 'shop_key', file } } }
  return readServiceFiles(project, 'web', () => ({}))
}

describe("the file of a service's secret", () => {
  test('stays executable only if it is a program', async (t) => {
    const path = await tempPath(t)
    await mkdir(path)
    await writeFile(join(path, 'data'), 'text', { mode: 0o755 })
    await writeFile(join(path, 'script'), '#!/bin/sh', { mode: 0o755 })
    await writeFile(join(path, 'source'), '#!/bin/sh', { mode: 0o644 })
    assert.deepEqual(
      (await readSecret(path)).map((file) => `${file.path} ${file.mode.toString(8)}`),
      ['/run/secrets/key/data 444', '/run/secrets/key/script 555', '/run/secrets/key/source 444'],
    )
  })

  test('is refused if it is missing, an empty folder, or a folder without end', async (t) => {
    const path = await tempPath(t)
    await assert.rejects(readSecret(path), /secrets\.key: read \S+key: ENOENT/)
    await mkdir(path)
    await assert.rejects(readSecret(path), /is a folder without files/)
    await symlink('.', join(path, 'loop'))
    await assert.rejects(readSecret(path), /secrets\.key: .*ELOOP/)
  })

  test('may have 8 MiB, and all together 12 MiB', async (t) => {
    const path = await tempPath(t)
    await writeFile(path, Buffer.alloc(8 * MIB))
    const files = await readSecret(path)
    checkTotalFileSize([{ files }])
    assert.throws(() => checkTotalFileSize([{ files }, { files }]), /exceed 12 MiB together/)
    await truncate(path, 8 * MIB + 1)
    await assert.rejects(readSecret(path), /is larger than 8 MiB/)
  })
})

describe('a service needs a newer host', () => {
  const needs = (web: ComposeService): string[] => {
    const image = { id: 'sha256:1', mark: 'mark', arch: 'amd64', volumes: [], ports: [] }
    const files = [{ path: '/run/secrets/key', content: '', uid: 0, gid: 0, mode: 0o444 }]
    const spec = toServiceSpec({ name: 'shop', services: { web } }, 'web', { image, files })
    return requiredCapabilities(withCapabilityConstraints(spec)).filter(
      (name) => name !== 'networks',
    )
  }

  test('for a secret only if a copy would fail or be hidden', () => {
    assert.deepEqual(needs({}), [])
    assert.deepEqual(needs({ volumes: [{ type: 'volume', target: '/run' }] }), [])
    assert.deepEqual(needs({ read_only: true }), ['file-mounts'])
    assert.deepEqual(needs({ volumes: [{ type: 'tmpfs', target: '/run' }] }), ['file-mounts'])
  })

  test('for hooks, unless their lists are empty', () => {
    assert.deepEqual(needs({ pre_stop: [] }), [])
    assert.deepEqual(needs({ pre_stop: [{ command: ['flush'] }] }), ['hooks'])
  })
})
