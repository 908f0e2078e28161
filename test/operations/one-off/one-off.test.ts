import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { describe, test } from 'node:test'
import { readEnvironment } from '../../../src/operations/one-off/environment.ts'
import { awaitLeaseEnd } from '../../../src/operations/one-off/lease.ts'
import { oneOffContainer } from '../../../src/operations/one-off/one-off-container.ts'
import {
  overrideService,
  type ServiceOverrides,
} from '../../../src/operations/one-off/overrides.ts'
import type { ComposeProject } from '../../../src/spec/compose/model.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'

const PROJECT: ComposeProject = {
  name: 'shop',
  services: {
    web: {
      command: ['serve'],
      container_name: 'front',
      cap_add: ['NET_ADMIN'],
      cap_drop: ['CHOWN'],
      ports: [{ target: 80, published: '8080', protocol: 'tcp', mode: 'ingress' }],
    },
  },
  volumes: { rows: { name: 'shop_rows' } },
}

const override = (overrides: Partial<ServiceOverrides>) => {
  const surroundings = { environment: {}, cwd: '/srv', home: '/root' }
  const result = overrideService(PROJECT, 'web', { command: [], ...overrides }, surroundings)
  return { ...result, web: result.project.services['web']! }
}

describe('the command line of run', () => {
  test("leaves out the service's container name, and its ports unless they are asked for", () => {
    assert.deepEqual([override({}).web.container_name, override({}).web.ports], [undefined, []])
    assert.equal(override({ servicePorts: true }).web.ports?.[0]?.published, '8080')
  })

  test("discards the service's command with its entrypoint", () => {
    const { entrypoint, command } = override({ entrypoint: 'sh -c "a b"' }).web
    assert.deepEqual([entrypoint, command], [['sh', '-c', 'a b'], []])
  })

  test("reverses the service's capabilities", () => {
    const { cap_add, cap_drop } = override({ capAdd: ['CHOWN'], capDrop: ['NET_ADMIN'] }).web
    assert.deepEqual([cap_add, cap_drop], [['CHOWN'], ['NET_ADMIN']])
  })

  test("mounts the project's volumes, the engine's, and paths from the current folder", () => {
    const { project, usesLocalPath } = override({ volume: ['rows:/a', 'other:/b'] })
    const names = Object.values(project.volumes ?? {}).map(({ name }) => name)
    assert.deepEqual([names.sort(), usesLocalPath], [['other', 'shop_rows'], false])
    const local = override({ volume: ['./out:/out'] })
    assert.deepEqual([local.web.volumes?.[0]?.source, local.usesLocalPath], ['/srv/out', true])
  })

  test('is refused with the flag that is wrong', () => {
    assert.throws(() => override({ publish: ['http'] }), /--publish/)
    assert.throws(() => override({ volume: ['a:b'] }), /--volume/)
    assert.throws(() => override({ label: ['a'] }), /--label/)
  })

  test("prefers --env to --env-from-file, and passes on the caller's variables", async (t) => {
    const cwd = await mkdtemp(join(tmpdir(), 'sntest-run-'))
    t.after(() => rm(cwd, { recursive: true }))
    await writeFile(join(cwd, 'vars'), 'A=file\nB=file')
    const flags = { env: ['A=x=y', 'MINE', 'UNSET'], envFromFile: ['vars'] }
    assert.deepEqual(await readEnvironment(flags, { MINE: '1' }, cwd), {
      A: 'x=y',
      B: 'file',
      MINE: '1',
    })
  })
})

test("a one-off container has the service's names only with --use-aliases", () => {
  const aliases = (useAliases: boolean) =>
    oneOffContainer(
      {
        ...{ project: 'shop', service: 'web', spec: spec({ aliases: ['www'] }), slug: 'abc' },
        ...{ tty: false, interactive: true, autoRemove: true, useAliases },
      },
      { dns: '', logConfig: undefined, images: new Map() },
    ).body.NetworkingConfig?.EndpointsConfig['serfnode']?.Aliases
  assert.deepEqual([aliases(false), aliases(true)], [undefined, ['web.shop.serf', 'www.shop.serf']])
})

describe('the lease of run --rm', () => {
  test('is released by its client, and lost when the client disconnects', async () => {
    assert.equal(await awaitLeaseEnd(new PassThrough().end('.!'), 60_000), 'released')
    assert.equal(await awaitLeaseEnd(new PassThrough().end('.'), 60_000), 'lost')
  })

  test('is lost when the heartbeats stop', async () => {
    const input = new PassThrough()
    input.write('.')
    assert.equal(await awaitLeaseEnd(input, 1), 'lost')
  })
})
