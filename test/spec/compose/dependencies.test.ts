import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ComposeProject, ComposeService } from '../../../src/spec/compose/model.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import { requiredCapabilities } from '../../support/required-capabilities.ts'

const image = { id: 'sha256:1', mark: 'mark', arch: 'amd64', volumes: [], ports: [] }
const COMPLETED = { condition: 'service_completed_successfully', required: true } as const
const STARTED = { condition: 'service_started', required: true } as const

type Dependency = NonNullable<ComposeService['depends_on']>[string]

const specsOf = (migrate: ComposeService, dependency: Dependency = COMPLETED) => {
  const services = { migrate, web: { depends_on: { migrate: dependency } } }
  const project: ComposeProject = { name: 'shop', services }
  const convert = (name: string) =>
    withCapabilityConstraints(toServiceSpec(project, name, { image, files: [] }))
  return { migrate: convert('migrate'), web: convert('web') }
}

test('a job is retried only if the file says so, and other services keep their default', () => {
  assert.deepEqual(specsOf({}).migrate.restart, { policy: 'no' })
  assert.deepEqual(specsOf({ restart: 'on-failure:2' }).migrate.restart, {
    policy: 'on-failure',
    times: 2,
  })
  assert.deepEqual(specsOf({ restart: 'always' }).migrate.restart, { policy: 'on-failure' })
  assert.deepEqual(specsOf({}, STARTED).migrate.restart, { policy: 'on-failure', kills_only: true })
})

test('depends_on changes no version', () => {
  const versions = (dependency: Dependency) =>
    Object.values(specsOf({}, dependency)).map(({ version }) => version)
  assert.deepEqual(versions({ ...COMPLETED, required: false, restart: true }), versions(STARTED))
})

test('jobs and optional dependencies need hosts that know them, and restart: true does not', () => {
  const capabilities = (dependency: Dependency) =>
    Object.values(specsOf({}, dependency)).map((spec) =>
      requiredCapabilities(spec).filter((name) => name !== 'networks'),
    )
  assert.deepEqual(capabilities(COMPLETED), [['jobs'], ['jobs']])
  assert.deepEqual(capabilities({ ...STARTED, required: false }), [[], ['optional-dependencies']])
  assert.deepEqual(capabilities({ ...STARTED, restart: true }), [[], []])
})
