import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { NodeError } from '../../../src/connect/api/node-error.ts'
import type { MountDeps } from '../../../src/operations/mounts/mount-deps.ts'
import type { PathFacts } from '../../../src/operations/mounts/path-facts.ts'
import { placeFolder } from '../../../src/operations/mounts/place-folder.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { placed } from '../../runtime/replicas/fixtures.ts'
import { facts, filled, mount } from './fixtures.ts'

type Request = { spec: ServiceSpec; uses_local_path: boolean }

const SPEC = placed({ of_home: ['path /shop/x', 'device'], has_folder: true })
const own = { '/shop/x': filled() }

/** The node chooses the first of `fitting` that the request allows, or else fails with `code`. */
const place = async (
  known: PathFacts,
  { changes = {}, fitting = ['h2'], code = 'conflict' } = {},
) => {
  const requests: Request[] = []
  const post = async (_: string, request: Request) => {
    requests.push(request)
    const { constraints } = request.spec.placement
    const id = fitting.find((each) => constraints.every(({ is, value }) => is === (value === each)))
    if (id) return { id }
    throw new NodeError({ status: 409, code, detail: `refused: ${code}` })
  }
  const deps = { host: { post } } as unknown as MountDeps
  return { hosts: await placeFolder(mount(changes), SPEC, known, deps), requests }
}

describe('the host of a new data folder', () => {
  test('is the only host, unless the file places the service', async () => {
    const alone = { ...facts({ h2: 'dead' }), names: new Map([['h1', 'h1']]) }
    assert.deepEqual(await place(alone), { hosts: ['h1'], requests: [] })
    const { hosts } = await place(alone, { changes: { selectsHosts: true }, fitting: [] })
    assert.deepEqual(hosts, [])
  })

  test("is the scheduler's choice, for which a laptop's paths do not count", async () => {
    for (const [situation, of_home] of [
      [{ laptop: own }, ['device']],
      [{ h1: own }, ['path /shop/x', 'device']],
    ] as const) {
      const spec = { ...SPEC, placement: { ...SPEC.placement, of_home } }
      assert.deepEqual(await place(facts(situation), { fitting: ['h2', 'h1'] }), {
        hosts: ['h2'],
        requests: [{ service: 'app', spec, uses_local_path: false }],
      })
    }
  })

  test('is each host that fits, if each has its own data', async () => {
    const each = (fitting: string[]) =>
      place(facts({ laptop: own }), { changes: { isPerHost: true }, fitting })
    assert.deepEqual((await each(['h2', 'h1'])).hosts, ['h1', 'h2'])
    const { hosts, requests } = await each(['h2'])
    assert.deepEqual(hosts, ['h2'])
    assert.deepEqual(
      requests.map(({ spec }) => spec.placement.has_folder),
      [false, false],
    )
  })
})

describe('if no host fits the service of a new data folder', () => {
  test('a laptop is refused if it has content, or if a host that may have some is away', async () => {
    for (const situation of [{ laptop: own }, { laptop: {}, h2: 'dead' as const }])
      await assert.rejects(place(facts(situation), { fitting: [] }), /refused: conflict/)
  })

  test('up goes on with an empty folder, and on a host', async () => {
    for (const situation of [{ laptop: {} }, { h1: own }])
      for (const code of ['conflict', 'not-found'])
        assert.deepEqual((await place(facts(situation), { fitting: [], code })).hosts, [])
  })

  test('that is not concluded from a request that has failed', async () => {
    await assert.rejects(place(facts({}), { fitting: [], code: 'timeout' }), /refused: timeout/)
  })
})
