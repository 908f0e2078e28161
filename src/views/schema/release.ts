// The items of `GET /v1/releases`.

import * as v from 'valibot'
import { described, describedString, TimestampSchema } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { StepsSchema } from './problem.ts'

/** Beside a `version`. */
export const releaseReferenceEntries = {
  release: v.optional(described(CountSchema, 'The release of that version.')),
  release_name: v.optional(describedString('Such as `5@h1`, if two releases have that number.')),
}

const GitSchema = v.strictObject({
  commit: describedString('As the client gave it. It is not verified.'),
  dirty: described(v.boolean(), 'The repository had uncommitted changes.'),
})

export const ReleaseSchema = v.strictObject({
  project: v.string(),
  service: v.string(),
  number: described(CountSchema, 'Both sides of a partition may give a release the same number.'),
  id: describedString('Unique within the service. A rollback takes it as `release`.'),
  version: describedString('The `version` that it gave the service.'),
  time: v.optional(TimestampSchema),
  host: v.optional(describedString('The name of the host that took the command.')),
  user: v.optional(describedString('The login name that the client gave. It is not verified.')),
  git: v.optional(GitSchema),
  deploy: v.optional(described(CountSchema, 'The number of the deploy that made it.')),
  image: v.strictObject({
    name: v.string(),
    id: describedString('On the engine that took the command.'),
    mark: describedString('A fingerprint that is the same on every engine.'),
    digest: v.optional(describedString('Present if a registry has the image.')),
  }),
  changes: v.optional(
    described(
      v.array(v.string()),
      'The names of the settings that differ from the version it replaced, never their values.',
    ),
  ),
  rollback_to: v.optional(described(CountSchema, 'For a rollback: the release it returned to.')),
  outcome: v.picklist([
    'in-progress',
    'waiting',
    'deployed',
    'failed',
    'rolled-back',
    'superseded',
    'overruled',
    'removed',
  ]),
  reason: v.optional(v.string()),
  steps: StepsSchema,
  is_current: described(v.boolean(), 'The service has this version now.'),
  restore: v.optional(
    described(
      v.strictObject({
        old_secrets: v.array(
          describedString('A variable, secret or config that would get its old value.'),
        ),
        files: v.optional(
          described(
            v.array(
              v.strictObject({
                path: v.string(),
                copy: describedString('The hash of its content.'),
                hosts: v.array(describedString('The id of a host that mounts the path itself.')),
              }),
            ),
            'The project files whose copy would get its old content.',
          ),
        ),
      }),
      'Present if its settings are kept, so that a rollback can return to it.',
    ),
  ),
})

export const DeploySchema = v.strictObject({
  ...v.pick(ReleaseSchema, ['project', 'host', 'user', 'git']).entries,
  number: described(CountSchema, 'Both sides of a partition may give a deploy the same number.'),
  id: describedString('Unique within the project.'),
  time: TimestampSchema,
  released: v.array(
    v.strictObject({
      ...v.pick(ReleaseSchema, ['service', 'number', 'version']).entries,
      before: v.optional(describedString('The stable version until then. Absent if it was added.')),
    }),
  ),
  removed: v.array(describedString('A service that it removed.')),
  settings: v.array(
    describedString('A change that no rollback undoes: `alert receivers removed`.'),
  ),
})
