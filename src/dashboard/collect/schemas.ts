// The part of each API response that the dashboard relies on. A member may run another release or
// send anything at all, so these accept unknown fields and states and check only what is used.
import * as v from 'valibot'
import { STATUS_LEVELS } from '../../history/timeline.ts'
import { dictionary, FiniteNumberSchema, StringListSchema } from '../../lib/json-schemas.ts'
import { TolerantTaskStatusSchema } from '../../spec/task/status.ts'

const optionalString = v.optional(v.string())

const time = v.pipe(
  v.string(),
  v.check((text) => !Number.isNaN(Date.parse(text))),
)

const identity = { id: v.string(), name: v.string() }

const arrayOf = (entries: v.ObjectEntries) => v.array(v.object(entries))

/** The index is sent back in a query string. */
const watchable = (entries: v.ObjectEntries) =>
  v.object({ index: v.pipe(v.string(), v.regex(/^[\w.-]{1,64}$/)), ...entries })

const taskStatus = v.object({
  ...v.omit(TolerantTaskStatusSchema, ['next_try']).entries,
  restarts: FiniteNumberSchema,
})

export const MembersResponseSchema = watchable({
  self: v.string(),
  members: arrayOf({
    ...identity,
    role: v.string(),
    addr: v.string(),
    status: v.string(),
    tags: dictionary(v.string()),
    refused: optionalString,
  }),
})

export const ServicesResponseSchema = watchable({
  services: arrayOf({
    ...identity,
    role: v.string(),
    service_ip: v.string(),
    ports: dictionary(StringListSchema),
  }),
})

export const NodeResponseSchema = watchable({
  ...identity,
  cluster: v.string(),
  version: v.string(),
  phase: v.string(),
  serf_ip: v.string(),
  warnings: StringListSchema,
  needs: v.optional(StringListSchema),
  children: v.array(taskStatus),
  partition: v.optional(
    v.object({
      isolated: v.boolean(),
      missing: arrayOf({ ...identity, role: v.string(), state: v.string(), since: time }),
    }),
  ),
})

export const EventsResponseSchema = watchable({
  events: arrayOf({
    id: v.string(),
    time,
    type: v.string(),
    name: optionalString,
    payload: optionalString,
    members: v.optional(arrayOf(identity)),
    more_members: v.optional(FiniteNumberSchema),
  }),
})

export const HostsResponseSchema = watchable({
  self: v.string(),
  hosts: arrayOf({
    ...identity,
    member: v.string(),
    state: v.string(),
    labels: dictionary(v.string()),
    fetching: StringListSchema,
    warnings: StringListSchema,
  }),
  replicas: arrayOf({
    project: v.string(),
    service: v.string(),
    number: FiniteNumberSchema,
    host: optionalString,
    only: optionalString,
    why: optionalString,
    stuck: optionalString,
    unfit: dictionary(v.string()),
    status: v.optional(taskStatus),
  }),
  notices: arrayOf({ text: v.string(), time }),
})

export const ProjectsResponseSchema = watchable({
  services: arrayOf({
    project: v.string(),
    name: v.string(),
    image: v.string(),
    version: v.string(),
    state: v.string(),
    needs: StringListSchema,
    open_at: arrayOf({ port: FiniteNumberSchema, at: v.string() }),
    previous: v.optional(
      v.object({ image: v.string(), version: v.string(), differs: StringListSchema }),
    ),
    trouble: v.optional(
      v.object({ version: v.string(), reason: v.string(), lines: StringListSchema }),
    ),
  }),
})

export const TimelineResponseSchema = watchable({
  moments: arrayOf({
    time,
    text: v.string(),
    about: StringListSchema,
    level: v.picklist(STATUS_LEVELS),
  }),
})

export const UsageResponseSchema = v.object({
  usage: dictionary(
    arrayOf({
      at: FiniteNumberSchema,
      cpu: FiniteNumberSchema,
      memory: FiniteNumberSchema,
      connections: FiniteNumberSchema,
    }),
  ),
})

export const LogLineSchema = v.object({
  time: v.string(),
  stream: v.picklist(['stdout', 'stderr']),
  line: v.string(),
})
