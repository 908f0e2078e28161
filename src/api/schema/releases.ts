import * as v from 'valibot'
import { described, describedString } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { StepsSchema } from '../../views/schema/problem.ts'
import { DeploySchema, ReleaseSchema } from '../../views/schema/release.ts'
import { ProjectServiceSchema } from '../../views/schema/service.ts'
import { IndexSchema } from './common.ts'

export const ReleasesSchema = v.strictObject({
  index: IndexSchema,
  releases: v.array(ReleaseSchema),
  deploys: v.optional(v.array(DeploySchema)),
})

const SettingSchema = v.strictObject({
  kind: v.picklist([
    'alerts',
    'handler',
    'schedule',
    'autoscale',
    'protection',
    'route',
    'acme_dns',
  ]),
  name: describedString(
    "Its receiver, file, service, volume, URL or provider. A receiver's URL is never shown.",
  ),
  value: describedString('For people, and without secrets.'),
  hash: describedString('Changes with what `value` leaves out.'),
})

const DeployedProjectSchema = v.strictObject({
  services: v.array(ProjectServiceSchema),
  settings: v.array(SettingSchema),
  variables: v.array(
    v.strictObject({
      service: v.optional(
        describedString('Absent for the alerts and `acme_dns` that 1.18.0 has stored.'),
      ),
      names: described(
        v.array(v.object({ name: v.string(), env_file: v.optional(v.string()) })),
        'The variables that had a value at `up`.',
      ),
    }),
  ),
})

export const UpPreviewSchema = v.strictObject({
  deployed: v.optional(described(DeployedProjectSchema, 'The project as it is now.')),
  settings: v.optional(
    described(
      v.array(SettingSchema),
      'Schedules, autoscaling, protection and routes after that `up`.',
    ),
  ),
  services: v.array(
    v.strictObject({
      name: v.string(),
      action: described(
        v.picklist(['create', 'update', 'configure', 'keep']),
        '`update` replaces the containers, and `configure` changes only how they are scheduled.',
      ),
      release: v.optional(described(CountSchema, 'The number of the release that it would get.')),
      changes: v.array(describedString('The name of a setting that differs.')),
      skipped_changes: v.optional(
        v.array(describedString('A setting that differs, and stays because of `recreate: false`.')),
      ),
      replicas: v.strictObject({ from: CountSchema, to: CountSchema }),
      runs: v.optional(described(v.boolean(), 'For a job: whether it would get a new run.')),
      callers: v.optional(
        v.array(describedString('While the service is open to all: a project that names it.')),
      ),
      problem: v.optional(describedString('Why a replica would get no host.')),
      steps: StepsSchema,
      misplaced: v.optional(
        v.array(describedString('Why replicas would stay on a host that the file rules out.')),
      ),
    }),
  ),
  volumes: v.array(describedString('A named volume that no host has yet.')),
  volume_hosts: v.optional(
    v.array(
      v.strictObject({
        name: describedString('A named volume that a host has now.'),
        hosts: v.array(describedString('The id of a host on which a service could use it.')),
      }),
    ),
  ),
  ingress: v.optional(
    v.strictObject({
      ports: described(v.array(CountSchema), 'What each host publishes while any route exists.'),
      problems: described(
        v.array(
          v.strictObject({
            service: v.string(),
            index: CountSchema,
            key: v.string(),
            message: v.string(),
            steps: StepsSchema,
          }),
        ),
        'The routes that `up` would refuse, each with the key of the Compose file that has to change.',
      ),
    }),
  ),
  data_elsewhere: v.optional(
    v.array(
      describedString(
        'A new replica with data that would go to another host, such as `shop/db/1`.',
      ),
    ),
  ),
})
