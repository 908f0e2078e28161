// The request bodies. Each schema both validates a request and describes it in the OpenAPI document.
// `v.check` actions are enforced but have no JSON Schema equivalent, so the document omits them.

import * as v from 'valibot'
import { described, describedString } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { TRANSFER_ID_PATTERN, VOLUME_NAME_PATTERN } from '../../spec/service/volume-copies.ts'
import { MAX_SETTING_LENGTH } from '../../spec/settings/host-settings.ts'

const MAX_STRING_LENGTH = 512
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/

/** A name, key or id: not empty, and short enough to quote in a message. */
export const ShortStringSchema = v.pipe(
  v.string(),
  v.check(
    (value) => value !== '' && value.length <= MAX_STRING_LENGTH,
    `expected a string of 1 to ${MAX_STRING_LENGTH} characters`,
  ),
)

const payloadEntries = {
  payload: v.optional(
    described(v.unknown(), 'A string is sent as it is, any other JSON value as JSON text.'),
  ),
  payload_base64: v.optional(
    v.pipe(
      describedString('Use this instead of `payload` for binary data.'),
      v.check((value) => BASE64.test(value), 'expected base64'),
    ),
  ),
}

export const EmitEventBodySchema = v.strictObject({
  name: described(ShortStringSchema, '1 to 64 printable ASCII characters without spaces.'),
  ...payloadEntries,
})

const QueryFilterSchema = v.pipe(
  v.strictObject({
    nodes: v.optional(
      v.pipe(
        v.array(v.string()),
        v.minLength(1, 'expected at least one name'),
        v.maxLength(100, 'expected at most 100 names'),
        v.description('Names of members or nodes.'),
      ),
    ),
    role: v.optional(v.string()),
    // The event bus rejects an empty map. `v.minEntries` would not count a tag named `constructor`.
    tags: v.optional(v.pipe(v.record(v.string(), v.string()), v.metadata({ minProperties: 1 }))),
  }),
  v.minEntries(1, 'must not be empty; omit it to query all members'),
  v.description('Selects the live members to query. A member must match every field.'),
)

export const QueryBodySchema = v.strictObject({
  name: ShortStringSchema,
  ...payloadEntries,
  filter: v.optional(QueryFilterSchema),
  timeout_ms: v.optional(
    v.pipe(
      v.number(),
      v.integer(),
      v.minValue(50),
      v.maxValue(60_000),
      v.description("Defaults to Serf's query timeout, which grows with the cluster."),
    ),
  ),
})

const UserSchema = v.optional(described(ShortStringSchema, 'Who asks for it, for the history.'))

export const ProjectUpBodySchema = v.strictObject({
  services: described(
    v.record(v.string(), v.looseObject({})),
    'The service specs that `serfnode up` derives from a Compose file.',
  ),
  recreate: v.optional(described(v.boolean(), 'False keeps the containers of changed services.')),
  rollback: v.optional(described(v.boolean(), 'False keeps a new version even if it fails.')),
  handlers: v.optional(
    described(
      v.array(v.looseObject({})),
      'Replaces the handlers of the project. Without it they stay.',
    ),
  ),
  alerts: v.optional(
    described(v.looseObject({}), 'Replaces the receivers of its alerts. Without it they stay.'),
  ),
  ingress: v.optional(
    described(
      v.looseObject({}),
      'Replaces the `routes` of the services that it names, and the `acme_dns` of the project. Without it they stay.',
    ),
  ),
  user: UserSchema,
  git: v.optional(
    described(
      v.strictObject({
        commit: v.pipe(v.string(), v.regex(/^[0-9a-f]{40,64}$/)),
        dirty: v.boolean(),
      }),
      "The state of the project's folder, for the history.",
    ),
  ),
  removed: v.optional(
    described(
      v.array(ShortStringSchema),
      'The services that the caller has just removed, for the history.',
    ),
  ),
})

export const ProjectPreviewBodySchema = v.strictObject({
  ...v.omit(ProjectUpBodySchema, ['user', 'git', 'removed', 'handlers', 'alerts']).entries,
  without: v.optional(described(v.array(v.string()), 'The services that are removed first.')),
  replicas: v.optional(
    described(v.record(v.string(), CountSchema), 'The counts that `scale` sets afterwards.'),
  ),
})

export const ProjectPlaceBodySchema = v.strictObject({
  service: ShortStringSchema,
  spec: described(v.looseObject({}), 'A service spec, as in `up`.'),
  uses_local_path: v.optional(described(v.boolean(), 'Only this host has one of its mounts.')),
})

export const ProjectReserveBodySchema = v.strictObject({
  service: ShortStringSchema,
  spec: described(v.looseObject({}), 'A service spec, as in `up`.'),
  name: described(ShortStringSchema, 'The name of the container.'),
  use_aliases: v.optional(described(v.boolean(), 'It answers to the names of its service.')),
})

export const ProjectScaleBodySchema = v.strictObject({
  replicas: v.record(v.string(), CountSchema),
})

export const ProjectFilesBodySchema = v.strictObject({
  service: ShortStringSchema,
  files: v.array(v.strictObject({ path: v.string(), content: describedString('In base64.') })),
})

export const ProjectRollbackBodySchema = v.strictObject({
  service: ShortStringSchema,
  version: v.optional(
    described(ShortStringSchema, 'The rollback is refused unless it returns to this version.'),
  ),
  release: v.optional(
    described(ShortStringSchema, 'The `id` of a release. Default: the previous stable version.'),
  ),
  queue: v.optional(
    described(
      v.array(ShortStringSchema),
      'The services, as `PROJECT/NAME`, that the caller rolls back next. They are only marked as `queued`.',
    ),
  ),
  user: UserSchema,
})

export const ProjectRevertBodySchema = v.strictObject({
  services: v.array(
    v.strictObject({
      service: ShortStringSchema,
      release: described(ShortStringSchema, 'The `id` of the release to return to.'),
      from: described(ShortStringSchema, 'All is refused unless the service has this version.'),
    }),
  ),
  user: UserSchema,
})

const AllowOutageSchema = v.optional(
  described(
    v.boolean(),
    'Stops a member even if its service then has fewer ready ones than it needs.',
  ),
)

export const ProjectReplicasBodySchema = v.strictObject({
  action: described(
    v.picklist(['stop', 'start', 'remove', 'shutdown', 'restart']),
    '`stop` sends no signal: it keeps the replica stopped if it has no running container, or if that exits within a minute. `shutdown` and `restart` run `pre_stop` and send the stop signal, and go on if the caller disconnects.',
  ),
  replicas: v.array(v.strictObject({ service: ShortStringSchema, number: CountSchema })),
  timeout_s: v.optional(
    described(CountSchema, 'With `shutdown` and `restart`: replaces the grace period.'),
  ),
  after_dependencies: v.optional(
    described(v.boolean(), 'With `start`: `depends_on` applies even to a replica that has run.'),
  ),
  volumes: v.optional(described(v.boolean(), 'With `remove`: their anonymous volumes too.')),
  allow_outage: AllowOutageSchema,
})

export const HostUpdateBodySchema = v.strictObject({
  drained: v.optional(v.boolean()),
  allow_outage: AllowOutageSchema,
  labels: v.optional(v.record(v.string(), describedString('An empty value removes the label.'))),
  forget: v.optional(v.boolean()),
  leaving: v.optional(described(v.boolean(), 'The host of this node is about to leave for good.')),
  identity: v.optional(
    described(
      v.picklist(['reset', 'takeover']),
      'For the node of a cloned machine: it becomes a new host, or replaces its original.',
    ),
  ),
})

export const VolumesForgetBodySchema = v.strictObject({
  volumes: v.array(
    v.strictObject({ host: describedString('The id of its host.'), name: v.string() }),
  ),
})

export const KvPutBodySchema = v.strictObject({
  key: ShortStringSchema,
  value: described(v.nullable(v.string()), 'Null removes the key.'),
})

export const HostSettingsBodySchema = v.strictObject({
  settings: described(
    v.record(v.string(), v.pipe(v.string(), v.maxLength(MAX_SETTING_LENGTH))),
    'The settings to change. An empty value restores the default.',
  ),
})

const TransferIdSchema = v.pipe(v.string(), v.regex(TRANSFER_ID_PATTERN))
const VolumeNameSchema = v.pipe(v.string(), v.regex(VOLUME_NAME_PATTERN))

export const VolumeMoveBodySchema = v.strictObject({
  service: described(ShortStringSchema, '`PROJECT/NAME`'),
  host: v.optional(described(ShortStringSchema, 'Default: one that fits.')),
  allow_outage: AllowOutageSchema,
})

export const VolumeCopyBodySchema = v.strictObject({
  id: described(TransferIdSchema, 'That of an entry of `custody.standbys` in `/v1/hosts`.'),
  force: v.optional(
    described(v.boolean(), 'Also if the service is not ready, or its data looks wiped.'),
  ),
})

export const TransferBodySchema = v.strictObject({ id: TransferIdSchema })

export const PromotionBodySchema = v.strictObject({
  id: TransferIdSchema,
  volume: v.optional(described(VolumeNameSchema, 'One of the volumes that it is a copy of.')),
  replace: v.optional(described(v.boolean(), 'Also if the current data is not lost.')),
  dry_run: v.optional(v.boolean()),
})

export const VolumeBodySchema = v.strictObject({ volume: VolumeNameSchema })

export const VolumeImportBodySchema = v.strictObject({
  volume: VolumeNameSchema,
  id: TransferIdSchema,
  dry_run: v.optional(v.boolean()),
})

export const PreviousLogsDeleteBodySchema = v.strictObject({
  project: ShortStringSchema,
  services: v.optional(v.array(ShortStringSchema)),
})
