import * as v from 'valibot'
import { described, describedString } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { PlacementSchema } from '../../views/schema/placement.ts'
import { ProjectServiceSchema } from '../../views/schema/service.ts'
import { IndexSchema } from './common.ts'

export const OneOffHostSchema = v.strictObject({
  id: v.string(),
  name: v.string(),
  is_local: described(v.boolean(), 'It is the host of the node that answers.'),
})

export const OneOffReservationSchema = v.strictObject({
  id: describedString('The value of the label `io.serfnode.reservation` for the container.'),
  networks: v.array(
    v.strictObject({
      name: v.string(),
      ipv4_address: v.optional(v.string()),
      ipv6_address: v.optional(v.string()),
      aliases: v.array(v.string()),
      links: v.array(v.string()),
    }),
  ),
  dns: v.optional(describedString('Its first DNS server.')),
  host_dns_options: v.optional(
    described(v.array(v.string()), "The options in the host's resolv.conf."),
  ),
})

export const ProjectsSchema = v.strictObject({
  index: IndexSchema,
  services: v.array(ProjectServiceSchema),
})

export const ProjectStateSchema = described(
  v.strictObject({
    services: v.array(ProjectServiceSchema),
    over: described(v.boolean(), 'True in the last line.'),
    released: v.optional(
      described(
        v.array(v.strictObject({ service: v.string(), number: CountSchema, version: v.string() })),
        'For `up`: the releases that this request has made.',
      ),
    ),
  }),
  'One line of NDJSON.',
)

export const HostsSchema = v.strictObject({ index: IndexSchema, ...PlacementSchema.entries })

export const ServiceFilesSchema = v.strictObject({
  version: describedString('The version of the service, which stays the same.'),
  files: described(
    v.array(
      v.strictObject({
        path: v.string(),
        uid: CountSchema,
        gid: CountSchema,
        mode: CountSchema,
        is_changed: v.boolean(),
      }),
    ),
    'Those of the given files that the service has.',
  ),
})

export const KvSchema = v.strictObject({
  index: IndexSchema,
  items: v.array(
    v.strictObject({
      key: v.string(),
      value: v.string(),
      epoch: CountSchema,
      by: describedString('The node that wrote the value.'),
    }),
  ),
})

export const TransferResultSchema = v.strictObject({ id: v.optional(v.string()) })
