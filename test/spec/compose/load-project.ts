import assert from 'node:assert/strict'
import { type LoadedProject, openProject } from '../../../src/spec/compose/load/open-project.ts'
import type { ServiceImageInfo } from '../../../src/spec/compose/service-spec.ts'
import { createDiagnostics, type Diagnostics } from '../../../src/spec/yaml/config-error.ts'

export const IMAGE: ServiceImageInfo = {
  id: 'sha256:1',
  mark: 'mark',
  arch: 'amd64',
  volumes: [],
  ports: ['80/tcp'],
}

type LoadOptions = {
  folder?: string
  env?: Record<string, string>
  diagnostics?: Diagnostics
  readOthers?: (path: string) => Promise<string>
}

/** Loads `text` as the compose.yaml of a folder. */
export const loadProject = async (
  text: string,
  { folder = '/shop', env = {}, diagnostics = createDiagnostics(), readOthers }: LoadOptions = {},
): Promise<LoadedProject> => {
  const project = await openProject({
    folder,
    env,
    home: '/home/me',
    diagnostics,
    readFile: async (path) =>
      path === `${folder}/compose.yaml` ? text : readOthers?.(path).catch(() => undefined),
  })
  diagnostics.throwIfAny()
  assert.ok(project)
  return project
}
