import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { NodeError } from '../../../src/connect/api/node-error.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { withImageReports } from '../../../src/operations/images/report-images.ts'

/** Pulls `web`, which is `new` in the registry, on an engine with these ids by name. */
const pull = async (ids: Record<string, string>, answer = async () => {}, andThen = () => {}) => {
  const seen = { reports: [] as unknown[], warnings: [] as string[] }
  const docker = {
    listImages: async () => Object.values(ids).map((Id) => ({ Id })),
    inspectImage: async (name: string) => ids[name] && { Id: ids[name] },
    pullImage: async (name: string) => void Object.assign(ids, { [name]: 'new' }),
  } as unknown as Docker
  const post = (_: string, { images }: { images: unknown[] }) => {
    seen.reports.push(...images)
    return answer()
  }
  const err = {
    print: (text: string) => seen.warnings.push(text),
    paint: (_: string, text: string) => text,
  }
  const context = { err, signal: new AbortController().signal } as never
  const reporting = { isForDeploy: true, node: async () => ({ post }) as never, context }
  const error = await withImageReports(docker, reporting, (client) =>
    client.pullImage('web').then(andThen),
  ).catch(String)
  return { ...seen, error }
}

const refusing = (code: string) => () =>
  Promise.reject(new NodeError({ status: 404, code, detail: code }))

describe('a pull', () => {
  const report = { id: 'new', name: 'web', is_new: true, is_for_deploy: true }

  test('is reported, also if the command then fails', async () => {
    const { reports, error } = await pull({ web: 'old' }, undefined, () => assert.fail('later'))
    assert.deepEqual(reports, [report])
    assert.match(`${error}`, /later/)
  })

  test('does not claim a name or an image that the engine had', async () => {
    assert.deepEqual((await pull({ web: 'new' })).reports, [])
    assert.deepEqual((await pull({ mine: 'new' })).reports, [{ ...report, is_new: false }])
  })

  test('warns if the report fails', async () => {
    const { error, warnings } = await pull({}, refusing('internal'))
    assert.equal(error, undefined)
    assert.match(`${warnings}`, /will not remove/)
  })
})
