// The part of each API response that the dashboard relies on, derived from the API's own schemas. A
// member may run another release or send anything at all, so these accept unknown fields and states.

import * as v from 'valibot'
import { MemberSchema, ServiceSchema } from '../../api/schema/catalog.ts'
import { EventSchema } from '../../api/schema/events.ts'
import { TimelineSchema, UsageSchema } from '../../api/schema/history.ts'
import { NodeSchema, PartitionSchema } from '../../api/schema/node.ts'
import { AlertsSchema, JobsSchema } from '../../api/schema/policies.ts'
import type { GetRoutes } from '../../connect/api/routes.ts'
import { STATUS_LEVELS } from '../../history/timeline.ts'
import { dictionary, FiniteNumberSchema, StringListSchema } from '../../lib/json-schemas.ts'
import { TaskStatusSchema } from '../../spec/task/status.ts'
import { CustodySchema } from '../../views/schema/custody.ts'
import { IngressSchema } from '../../views/schema/ingress.ts'
import { HostSchema, ReplicaSchema } from '../../views/schema/placement.ts'
import { AutoscalerSchema, JobSchema } from '../../views/schema/policies.ts'
import { ReleaseSchema, releaseReferenceEntries } from '../../views/schema/release.ts'
import { RiskSchema } from '../../views/schema/risk.ts'
import { ProjectServiceSchema } from '../../views/schema/service.ts'

/** The properties in which valibot's composite schemas keep their parts. */
type SchemaParts = Record<'wrapped' | 'item' | 'value', v.GenericSchema> & {
  entries: Record<string, v.GenericSchema>
}

/** Keeps the JSON types of a schema, and drops its formats, ranges, enumerations and strictness. */
const loosen = (schema: v.GenericSchema): v.GenericSchema => {
  const { wrapped, item, value, entries } = schema as v.GenericSchema & SchemaParts
  switch (schema.type) {
    case 'string':
    case 'picklist':
      return v.string()
    case 'number':
      return FiniteNumberSchema
    case 'optional':
      return v.optional(loosen(wrapped))
    case 'array':
      return v.array(loosen(item))
    case 'record':
      return dictionary(loosen(value))
    case 'strict_object':
      return pickLoosely({ entries }, Object.keys(entries))
    default:
      return schema
  }
}

/** Checks the `fields` of an API schema loosely, and those in `overrides` as given there. */
const pickLoosely = <Field extends string>(
  { entries }: { entries: Record<Field, v.GenericSchema> },
  fields: readonly NoInfer<Field>[],
  overrides: Partial<Record<NoInfer<Field>, v.GenericSchema>> = {},
): v.GenericSchema =>
  v.object({
    ...Object.fromEntries(fields.map((field) => [field, loosen(entries[field])])),
    ...(overrides as v.ObjectEntries),
  })

/** The index is sent back in a query string. */
const index = v.pipe(v.string(), v.regex(/^[\w.-]{1,64}$/))

const watchable = (entries: v.ObjectEntries) => v.object({ index, ...entries })

const time = v.pipe(
  v.string(),
  v.check((text) => !Number.isNaN(Date.parse(text))),
)

const taskStatus = loosen(v.omit(TaskStatusSchema, ['next_try']))

const MembersResponseSchema = watchable({
  self: v.string(),
  members: v.array(
    pickLoosely(MemberSchema, ['id', 'name', 'role', 'addr', 'status', 'tags', 'refused']),
  ),
})

const ServicesResponseSchema = watchable({
  services: v.array(pickLoosely(ServiceSchema, ['id', 'name', 'role', 'service_ip', 'ports'])),
})

const partition = pickLoosely(PartitionSchema, ['isolated'], {
  missing: v.array(
    pickLoosely(PartitionSchema.entries.missing.item, ['id', 'name', 'role', 'state'], {
      since: time,
    }),
  ),
})

const NodeResponseSchema = pickLoosely(
  NodeSchema,
  ['id', 'name', 'cluster', 'version', 'phase', 'serf_ip', 'warnings', 'steps', 'needs'],
  { index, children: v.array(taskStatus), partition: v.optional(partition) },
)

const EventsResponseSchema = watchable({
  events: v.array(
    pickLoosely(EventSchema, ['id', 'type', 'name', 'payload', 'more_members'], {
      time,
      members: v.optional(v.array(pickLoosely(MemberSchema, ['id', 'name']))),
    }),
  ),
})

const HostsResponseSchema = watchable({
  self: v.string(),
  hosts: v.array(
    pickLoosely(HostSchema, [
      'id',
      'name',
      'member',
      'state',
      'labels',
      'fetching',
      'warnings',
      'left',
      'drained',
      'disk_warnings',
      'overload',
      'unreached',
    ]),
  ),
  replicas: v.array(
    pickLoosely(
      ReplicaSchema,
      [
        'project',
        'service',
        'number',
        'host',
        'only',
        'why',
        'stuck',
        'steps',
        'unfit',
        'image',
        'release',
        'release_name',
        'pending',
        'predecessor',
        'ready',
        'copy_of',
        'run',
      ],
      { status: v.optional(taskStatus) },
    ),
  ),
  jobs: v.optional(v.array(loosen(JobSchema))),
  ingress: v.optional(loosen(IngressSchema)),
  custody: v.optional(loosen(CustodySchema)),
  autoscalers: v.optional(v.array(loosen(AutoscalerSchema))),
  notices: v.array(v.object({ text: v.string(), time })),
})

const ProjectsResponseSchema = watchable({
  services: v.array(
    pickLoosely(
      ProjectServiceSchema,
      [
        'project',
        'name',
        'image',
        'version',
        'release',
        'release_name',
        'state',
        'needs',
        'open_at',
        'trouble',
        'wanted',
        'in_place',
        'copies_of',
        'is_blocked',
        'run',
        'schedule',
      ],
      {
        previous: v.optional(
          v.object({
            image: v.string(),
            version: v.string(),
            ...releaseReferenceEntries,
            differs: StringListSchema,
          }),
        ),
      },
    ),
  ),
})

const TimelineResponseSchema = watchable({
  moments: v.array(
    pickLoosely(TimelineSchema.entries.moments.item, ['text', 'about', 'steps'], {
      time,
      level: v.picklist(STATUS_LEVELS),
    }),
  ),
})

const JobsResponseSchema = watchable({ jobs: loosen(JobsSchema.entries.jobs) })

const AlertsResponseSchema = watchable({
  alerts: v.array(
    pickLoosely(AlertsSchema.entries.alerts.item, [
      'id',
      'summary',
      'severity',
      'state',
      'sent',
      'project',
    ]),
  ),
  receivers: loosen(AlertsSchema.entries.receivers),
})

const ReleasesResponseSchema = watchable({
  releases: v.array(loosen(v.omit(ReleaseSchema, ['version', 'restore']))),
})

const RisksResponseSchema = watchable({ hosts: v.number(), risks: v.array(loosen(RiskSchema)) })

const UsageResponseSchema = loosen(UsageSchema)

export const LogLineSchema = v.object({
  time: v.string(),
  stream: v.picklist(['stdout', 'stderr']),
  line: v.string(),
})

const RESPONSE_SCHEMAS: Partial<Record<keyof GetRoutes, v.GenericSchema>> = {
  '/v1/alerts': AlertsResponseSchema,
  '/v1/events': EventsResponseSchema,
  '/v1/hosts': HostsResponseSchema,
  '/v1/jobs': JobsResponseSchema,
  '/v1/members': MembersResponseSchema,
  '/v1/moments': TimelineResponseSchema,
  '/v1/node': NodeResponseSchema,
  '/v1/projects': ProjectsResponseSchema,
  '/v1/releases': ReleasesResponseSchema,
  '/v1/risks': RisksResponseSchema,
  '/v1/services': ServicesResponseSchema,
  '/v1/usage': UsageResponseSchema,
}

export const isUsableResponse = (path: keyof GetRoutes, response: object): boolean =>
  v.is(RESPONSE_SCHEMAS[path] ?? v.never(), response)
