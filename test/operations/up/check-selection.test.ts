import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  findSelectionConflicts,
  narrowProject,
} from '../../../src/operations/up/guards/selection.ts'
import { findUnsupported } from '../../../src/spec/compose/unsupported.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'
import { loadProject } from '../../spec/compose/load-project.ts'

const FILE = `
services:
  web: {image: app, container_name: app}
  twin: {image: app, container_name: app}
  probe: {image: app, network_mode: "service:web", volumes_from: ["web:ro"]}
  swarm: {image: app, secrets: [key]}
secrets:
  key: {external: true}`

/** The keys that are refused. `holder` is a service whose container `app` is deployed. */
const refused = async (
  selected: string[],
  { oneOff, holder }: { oneOff?: string; holder?: string } = {},
) => {
  const project = await loadProject(FILE)
  const narrowed = narrowProject(project, selected, oneOff)
  const status = { container: 'app' } as TaskStatus
  const replicas = holder ? [{ project: project.name, service: holder, status }] : []
  return [
    ...findUnsupported(narrowed, project.services),
    ...findSelectionConflicts(project, narrowed, replicas),
  ].map(({ path }) => path.slice(1).join('.'))
}

describe('a command that starts some services', () => {
  test('is refused only for what they use', async () => {
    assert.deepEqual(await refused(['twin']), [])
    assert.deepEqual(await refused(['web', 'twin']), ['twin.container_name'])
    assert.deepEqual(await refused([], { oneOff: 'swarm' }), ['key.external'])
    assert.deepEqual(await refused(['web'], { oneOff: 'twin' }), [])
  })

  test('does not take the container name of another service of the file', async () => {
    assert.deepEqual(await refused(['twin'], { holder: 'web' }), ['twin.container_name'])
    assert.deepEqual(await refused(['twin'], { holder: 'twin' }), [])
    assert.deepEqual(await refused(['twin'], { holder: 'renamed' }), [])
  })

  test('needs the containers whose volumes and namespaces they use', async () => {
    assert.deepEqual(await refused(['probe']), ['probe.network_mode', 'probe.volumes_from'])
    assert.deepEqual(await refused(['probe'], { holder: 'web' }), [])
    assert.deepEqual(await refused(['probe', 'web']), [])
  })
})
